// Bootstrap changes the files of a real server: what PostgreSQL refuses replaces nothing, and an edit keeps all other
// bytes.
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { appendFileSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { buildRegionContext, type RegionContext } from '../../../../bootstrap/context.ts';
import { buildSettingsEdit } from '../../../../bootstrap/server/data-directory.ts';
import { includeSettingsCall } from '../../../../lib/node/data/settings-files.ts';
import { buildAccessWrittenGoal } from '../../../../bootstrap/server/access-goal.ts';
import { buildSettingsWrittenGoal } from '../../../../bootstrap/server/goals.ts';
import {
  asClient,
  asSuperuser,
  contextOf,
  create,
  describeMessage,
  drift,
  end,
  look,
  must,
  reach,
  type Server,
} from '../../../harness/bootstrap/server.ts';
import type { Case } from '../../../harness/suite/case.ts';
import { Skip } from '../../../harness/suite/skip.ts';
import { buildConfigurationTest, parseConfigurationVerdict } from '../../../../bootstrap/server/configuration-test.ts';
import { localExec } from '../../../../lib/host/processes/spawn.ts';
import { addConfigurationFindings } from '../../../../bootstrap/preflight/findings/settings/configuration.ts';
import { getHostFacts } from '../../../../bootstrap/look/facts.ts';
import type { Argv, Command } from '../../../../lib/host/processes/exec.ts';

const anyone = { database: 'all', role: 'all', address: '10.9.0.0/16' };

const apply = (context: RegionContext): Promise<unknown> =>
  reach(context, [buildSettingsWrittenGoal(context), buildAccessWrittenGoal(context)]);

const readFiles = ({ accessFile, settingsFile }: RegionContext): Buffer[] =>
  [accessFile, settingsFile].map(({ path }) => readFileSync(path));

/** Keys of `postgres` that only a starting server refuses, each with the cause. */
const refusals: readonly (readonly [object, RegExp])[] = [
  [{ access: [{ ...anyone, type: 'hostssl', options: { clientcert: 'yes' } }] }, /invalid value for clientcert/],
  [{ settings: { max_connections: '2' } }, /must be less than .*max_connections/],
  [{ settings: { min_wal_size: '16MB' } }, /must be at least twice/],
];

async function keepGoodFiles(server: Server): Promise<void> {
  const context = await create(server);
  const before = readFiles(context);
  for (const [keys, cause] of refusals) {
    await assert.rejects(apply(contextOf(server, keys)), cause);
    assert.deepEqual(readFiles(context), before);
    await end(server);
  }
}

/** Returns the findings about the first node. */
async function preflight(context: RegionContext): Promise<string> {
  const hosts = { run: (_: string, command: Command) => localExec(command) };
  const facts = { hosts: { db1: getHostFacts(await look(context), 'db1') } };
  return (await addConfigurationFindings({ context, hosts }, facts, [])).map(describeMessage).join('\n');
}

async function refuseInPreflight(server: Server): Promise<void> {
  for (const [keys, cause] of refusals) assert.match(await preflight(contextOf(server, keys)), cause);
  assert.throws(() => contextOf(server, { settings: { 'app.token.lifetime': '1' } }), /one dot/);
  const context = await create(server);
  const { accessFile, layout } = context;
  const [pid, entries] = [`${server.root}/pid`, readdirSync(layout.data)];
  const paths = `data_directory = '${layout.data}'\nexternal_pid_file = '${pid}'\n`;
  await must(['runuser', '-u', 'postgres', '--', 'touch', pid]);
  appendFileSync(`${layout.data}/postgresql.conf`, `${paths}include 'later.conf' # added by pgsql RA\n`);
  assert.equal(await preflight(context), '');
  assert.deepEqual([readFileSync(pid, 'utf8'), readdirSync(layout.data)], ['', entries]);

  await end(server);
  appendFileSync(accessFile.path, 'host all guest all radius radiusservers=127.0.0.1 radiussecrets=open,sesame\n');
  const refusal = await preflight(context);
  assert.match(refusal, /^CONFIGURATION_REFUSED: .*name=value format …, in the rule "host all guest all radius …"/);
  assert.doesNotMatch(refusal, /sesame/);
  rmSync(`${layout.data}/postgresql.conf`);
  assert.match(await preflight(context), /^CONFIGURATION_UNTESTED: .*No such file/);
  appendFileSync(accessFile.path, '#'.repeat(300_000));
  assert.match(await preflight(context), /must be smaller than 256 kB/);
}

async function keepOtherBytes(server: Server): Promise<void> {
  const { accessFile, layout } = await create(server, { access: [anyone] });
  writeFileSync(`${server.root}/staff`, 'reader\n');
  const byHand = '# Büro\nhost all @../staff 10.8/16 "md5" \n';
  const save = (text: string): Buffer => Buffer.from(`${text}${byHand}`.replaceAll('\n', '\r\n'), 'latin1');
  writeFileSync(accessFile.path, Buffer.concat([Buffer.from('\ufeff'), save(accessFile.content)]));
  appendFileSync(accessFile.path, 'host all "cloudforms" 0.0.0.0/0 md5');
  const context = contextOf(server);
  await reach(context);
  assert.deepEqual(readFileSync(accessFile.path), save(context.accessFile.content));
  assert.deepEqual(await drift(context), []);

  const [config, settings] = [`${layout.data}/postgresql.conf`, "search_path = 'büro'\r\n#include 'cfha.conf'"];
  writeFileSync(config, settings, 'latin1');
  const include = buildSettingsEdit(includeSettingsCall, { data: layout.data });
  await must(include.run, include.input);
  assert.equal(readFileSync(config, 'latin1'), `${settings}\ninclude_if_exists 'cfha.conf'\n`);
}

const secret = 'open, "sesame" #1';

/** Adds a rule with `secret` as its password, and returns the options that the server reads. */
async function addRuleWithPassword(server: Server, rule: object): Promise<string> {
  await create(server);
  const plain = contextOf(server, { access: [{ ...anyone, ...rule, password: { prompt: true } }] });
  const context = buildRegionContext({ ...plain, passwords: { ...plain.passwords, access: [secret] } });
  assert.doesNotMatch((await drift(context)).join(), /sesame/);
  await apply(context);
  return asSuperuser(server, 'SELECT unnest(options) FROM pg_hba_file_rules');
}

async function loadLdapRule(server: Server): Promise<void> {
  if (!(await must([`${server.bindir}/pg_config`, '--libs', '--configure'])).includes('ldap'))
    throw new Skip('this PostgreSQL is built without LDAP');
  const options = { ldapserver: '127.0.0.1', ldapbasedn: 'dc=example,dc=com', ldapbinddn: 'cn=Data Base,dc=com' };
  const loaded = (await addRuleWithPassword(server, { method: 'ldap', options })).split('\n');
  for (const [name, value] of Object.entries({ ...options, ldapbindpasswd: secret }))
    assert.ok(loaded.includes(`${name}=${value}`), name);
}

/**
 * The mock answers each request with Access-Accept, which PostgreSQL believes only with the same secret. RFC 2865,
 * section 3
 */
async function logInByRadius(server: Server): Promise<void> {
  const radius = createSocket('udp4', (request, { port, address }) => {
    const head = Buffer.from([2, request.readUInt8(1), 0, 20]);
    const proof = createHash('md5').update(head).update(request.subarray(4, 20)).update(secret).digest();
    radius.send([head, proof], port, address);
  });
  await once(radius.bind(0, '127.0.0.1'), 'listening');
  try {
    const options = { radiusservers: '127.0.0.1,127.0.0.1', radiusports: String(radius.address().port) };
    await addRuleWithPassword(server, { address: '127.0.0.1', method: 'radius', options });
    assert.equal(
      await asClient(server, { role: 'cloudforms', password: 'any', database: 'postgres' }, 'SELECT 1'),
      '1\n',
    );
  } finally {
    radius.close();
  }
}

async function testPresentFiles(server: Server): Promise<void> {
  const { data, bindir } = (await create(server)).layout;
  const [config, rules] = [`${server.root}/main server.conf`, `${server.root}/rules`];
  const test = async (settings: string): Promise<string> => {
    writeFileSync(config, settings);
    const command = buildConfigurationTest({ bindir, user: 'postgres', instance: { data, config } });
    return Object.values(parseConfigurationVerdict(await localExec(command))).join(': ');
  };
  writeFileSync(rules, 'local all all pear\n');
  assert.equal(await test(''), 'accepted: ');
  assert.match(await test(`hba_file = '${rules}'`), /^refused: invalid authentication method "pear"; line 1 /);
  assert.match(await test('\ufeffport = 5432'), /^refused: unrecognized configuration parameter/);
  appendFileSync(`${data}/postgresql.auto.conf`, 'shared_buffers = 4gb\n');
  assert.match(await test(''), /^refused: invalid value for parameter "shared_buffers"/);
}

async function admitIncompleteTest({ root, bindir }: Server): Promise<void> {
  const config = `${root}/unlisted/postgresql.conf`;
  const test = async (settings: string, prefix?: Argv): Promise<string> => {
    const newFiles = { settings, access: 'local all all peer\n' };
    const command = buildConfigurationTest({ bindir, user: 'postgres', instance: { data: '', config }, newFiles });
    return Object.values(
      parseConfigurationVerdict(
        await localExec({ ...command, argv: prefix ? [...prefix, ...command.argv] : command.argv }),
      ),
    ).join(': ');
  };
  mkdirSync(`${root}/unlisted`, { mode: 0o711 });
  writeFileSync(config, '');
  writeFileSync(`${root}/unlisted/bad.conf`, 'nonsense');
  assert.equal(await test("include_if_exists 'absent.conf'"), 'accepted: ');
  assert.match(await test("include_if_exists 'bad.conf'"), /^untested: .*bad\.conf/);
  const breakOpenssl = 'mount --bind /usr/bin/false /usr/bin/openssl; exec "$@"';
  assert.match(await test('ssl = on', ['unshare', '--mount', 'sh', '-ec', breakOpenssl, 'sh']), /^untested: openssl/);
  assert.match(await test("ssl = on\nssl_ciphers = 'none'"), /^refused: .*cipher/);
}

export const changeCases: readonly Case<Server>[] = [
  {
    name: 'the preflight gives the cause for which PostgreSQL would not start',
    level: 'full',
    play: refuseInPreflight,
  },
  {
    name: 'PostgreSQL tests the present files of a server, wherever they are',
    level: 'full',
    play: testPresentFiles,
  },
  { name: 'a configuration that is tested only in part is not accepted', level: 'full', play: admitIncompleteTest },
  {
    name: 'a file that PostgreSQL refuses replaces none, on a running and on a stopped server',
    level: 'release',
    play: keepGoodFiles,
  },
  {
    name: 'the files of PostgreSQL keep CRLF, Latin-1 and quotes when bootstrap edits them',
    level: 'full',
    play: keepOtherBytes,
  },
  {
    name: 'a server loads an LDAP rule with commas and a password',
    level: 'full',
    play: loadLdapRule,
  },
  { name: 'a client logs in by a RADIUS rule of the region file', level: 'full', play: logInByRadius },
];
