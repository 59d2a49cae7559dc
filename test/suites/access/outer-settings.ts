// cfha adopt moves the configuration files of a running server into its data directory.
import assert from 'node:assert/strict';
import { appendFileSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { RegionContext } from '../../../bootstrap/context.ts';
import { buildSettingsGatheredGoals, proveGathering } from '../../../bootstrap/adoption/outer-settings/goal.ts';
import { localExec } from '../../../lib/host/processes/spawn.ts';
import {
  asClient,
  asSuperuser,
  contextOf,
  describeMessage,
  look,
  must,
  reach,
  type Server,
} from '../../harness/bootstrap/server.ts';
import type { Case } from '../../harness/suite/case.ts';

const asPostgres = ['env', '-C', '/', 'runuser', '-u', 'postgres', '--'] as const;
const locate = ({ root }: Server, name: string): string => join(root, 'etc', name);

function listFiles(server: Server, version: number): Readonly<Record<string, string>> {
  const { root, port } = server;
  const lastRule = 'host all @lists/readers,"@odd" 127.0.0.1/32 md5\n';
  return {
    'postgresql.conf': `data_directory = '${root}/main'
hba_file = '${locate(server, 'pg_hba.conf')}'
ident_file = '${locate(server, 'pg_ident.conf')}'
external_pid_file = '${root}/main.pid'
port = ${port}
unix_socket_directories = '${root}'
password_encryption = md5
include_dir = 'conf.d'
include_if_exists 'missing.conf'
include '${root}/etc/rep_mode.conf' # added by pgsql RA
statement_timeout = 9min
`,
    'rep_mode.conf': 'statement_timeout = 1min\nlock_timeout = 2min\n',
    'conf.d/B.conf': "work_mem = 5MB\ninclude '../nested/more.conf'\n",
    'conf.d/a.conf': 'work_mem = 7MB',
    'conf.d/z.disabled': 'work_mem = 9MB\n',
    'nested/more.conf': "shop.motto = 'it''s # kept'\n",
    'pg_hba.conf': `local all postgres peer
local all mapped peer map=operators
host template1 @lists/readers 127.0.0.1/32 reject
${version < 16 ? lastRule : 'include_dir rules.d\ninclude_if_exists missing\n'}`,
    'rules.d/last.conf': lastRule.replace('@lists', '@../lists'),
    'lists/readers': '# by name\nreader, "all"\n@groups\n',
    'lists/groups': '+"night shift"\n',
    'pg_ident.conf': 'operators root mapped\n',
  };
}

function start({ root, bindir }: Server, options = ''): Promise<string> {
  const words = ['-w', '-D', `${root}/main`, '-l', `${root}/log`, '-o', `-h 127.0.0.1 ${options}`];
  return must([...asPostgres, `${bindir}/pg_ctl`, ...words, 'start']);
}

/** The data directory keeps the files of initdb, which the server does not read, and which admit everybody. */
async function createDebianServer(server: Server, postgres: object = {}): Promise<RegionContext> {
  const plain = contextOf(server, postgres);
  const { spec, layout } = plain;
  for (const [name, text] of Object.entries(listFiles(server, layout.version))) {
    mkdirSync(dirname(locate(server, name)), { recursive: true });
    writeFileSync(locate(server, name), text);
  }
  await must(['chown', '-R', 'postgres', locate(server, '')]);
  await must([...asPostgres, `${server.bindir}/initdb`, '-N', '-A', 'trust', '-D', layout.data]);
  await start(server, `-c config_file=${locate(server, 'postgresql.conf')}`);
  const roles = ['reader', 'member', 'stranger', 'mapped'].map((role) => `CREATE ROLE ${role} LOGIN PASSWORD 'x';`);
  await asSuperuser(server, `${roles.join('')} CREATE ROLE "night shift" ROLE member`);
  const agent = { ...spec.agent, parameters: { socketdir: server.root } };
  return { ...plain, spec: { ...spec, agent }, adoption: 'adopt' };
}

async function expectFormerBehaviour(server: Server): Promise<void> {
  const { bindir, root, port } = server;
  const names = ['work_mem', 'shop.motto', 'statement_timeout', 'lock_timeout'];
  const query = `SELECT ${names.map((name) => `current_setting('${name}')`).join()}`;
  const tryLogin = (role: string, database: string): Promise<string> =>
    asClient(server, { role, database, password: 'x' }, query).catch(
      (error: unknown) => /rejects connection|no pg_hba.conf entry/.exec(String(error))?.[0] ?? String(error),
    );
  const settings = "7MB|it's # kept|9min|2min\n";
  assert.equal(await tryLogin('reader', 'postgres'), settings);
  assert.equal(await tryLogin('member', 'postgres'), settings);
  assert.equal(await tryLogin('member', 'template1'), 'rejects connection');
  assert.equal(await tryLogin('stranger', 'postgres'), 'no pg_hba.conf entry');
  const psql = [`${bindir}/psql`, '-XAtc', query, '-h', root, '-p', String(port), '-U', 'mapped', 'postgres'] as const;
  assert.equal(await must(psql), settings);
}

const gather = (context: RegionContext): Promise<readonly string[]> => {
  const nodes = context.spec.nodes.slice(0, 1);
  return reach(context, buildSettingsGatheredGoals({ ...context, spec: { ...context.spec, nodes } }));
};

async function prove(context: RegionContext): Promise<string> {
  const { db1 } = (await look(context)).hosts;
  assert.ok(db1);
  const findings = await proveGathering(context, { run: (_, command) => localExec(command) }, { hosts: { db1 } });
  return findings.map(describeMessage).join('\n');
}

async function moved(server: Server): Promise<void> {
  const context = await createDebianServer(server);
  const { data } = context.layout;
  await expectFormerBehaviour(server);
  assert.equal(await prove(context), '');
  assert.equal((await gather(context)).length, 1);
  assert.deepEqual(await gather(context), []);
  for (const name of ['conf.d', 'nested', 'lists', 'rules.d']) rmSync(locate(server, name), { recursive: true });
  await asSuperuser(server, 'SELECT pg_reload_conf()');
  await expectFormerBehaviour(server);
  const faults = `SELECT name FROM pg_file_settings WHERE error IS NOT NULL
    UNION SELECT name FROM pg_settings WHERE pending_restart UNION SELECT error FROM pg_hba_file_rules WHERE error <> ''`;
  assert.equal(await asSuperuser(server, faults), '');

  // After cfha adopt --release, an administrator may write into the former file again.
  appendFileSync(locate(server, 'postgresql.conf'), 'statement_timeout = 9min\ntemp_buffers = 3MB\n');
  assert.equal((await gather(context)).length, 1);
  await must([...asPostgres, `${server.bindir}/pg_ctl`, '-w', '-D', data, 'stop']);
  await start(server);
  await expectFormerBehaviour(server);
  assert.equal(await asSuperuser(server, 'SHOW temp_buffers; SHOW hba_file'), `3MB\n${data}/pg_hba.conf\n`);
  assert.match(readFileSync(locate(server, 'pg_hba.conf.before-cfha'), 'utf8'), /@lists\/readers/);
}

async function refused(server: Server): Promise<void> {
  const context = await createDebianServer(server);
  const listNames = () => [locate(server, ''), context.layout.data].map((folder) => readdirSync(folder));
  const before = listNames();
  await must(['chown', 'root', locate(server, '')]);
  assert.match(await prove(context), /^ADOPT_LAYOUT.*postgres cannot write to /);
  await must(['chown', 'postgres', locate(server, '')]);

  // PostgreSQL sorts these names by their bytes in UTF-8, and JavaScript the other way round.
  const names = ['conf.d/\u{1F600}.conf', 'conf.d/\uFF21.conf'];
  for (const [index, name] of names.entries()) writeFileSync(locate(server, name), `temp_buffers = ${index + 1}MB\n`);
  assert.match(await prove(context), /^ADOPT_LAYOUT.*temp_buffers would have another value/);
  await assert.rejects(gather(context), /temp_buffers would have another value/);
  for (const name of names) rmSync(locate(server, name));

  assert.deepEqual(listNames(), before);
  assert.equal(await prove(context), '');
}

export const outerSettingsTests: readonly Case<Server>[] = [
  {
    name: 'adopt: files outside the data directory move there, with the same settings and logins',
    level: 'release',
    play: moved,
  },
  { name: 'adopt: files that cannot move with the same meaning are refused, and stay', level: 'full', play: refused },
];
