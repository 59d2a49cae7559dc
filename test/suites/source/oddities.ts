// Old servers with random rules, roles and settings are moved. Real logins to both servers then show what has changed,
// and the differences that cfha named beforehand must be exactly those.
import { appendFileSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { bring, expectEqual, listDifferences, startRegion } from '../../harness/bootstrap/goals.ts';
import { end, must } from '../../harness/bootstrap/server.ts';
import { ask, asService, fromVersion, oldData, startSource, type Move } from '../../harness/bootstrap/source.ts';
import { describeLogin, tryLogin, type Login } from '../../harness/move/logins.ts';
import { between, chance, pick, seeded, shuffle, type Random } from '../../harness/random.ts';
import { expect } from '../../harness/waiting.ts';
import { passwords } from '../../unit/bootstrap/pretend-hosts.ts';

const roles = ['cloudforms', 'replicator', 'zabbix', 'Odd, name', 'all'];
const databases = ['vmdb_production', 'zabbix', 'staff'];
const addresses = ['127.0.0.1', '127.0.1.66', '127.0.1.200', '127.2.0.9'];

/** The password that the region file has for a role. */
const wishedPassword = (role: string): string =>
  new Map([
    ['cloudforms', passwords.owner],
    ['replicator', passwords.replication],
  ]).get(role) ?? 'secret';

function drawRule(random: Random, version: number): string {
  const newer = (...items: readonly string[]) => (version >= 16 ? items : []);
  return [
    pick(random, ['host', 'host', 'hostnossl']),
    pick(random, [
      'all',
      'all',
      'sameuser',
      'samerole',
      'zabbix,vmdb_production',
      '@lists/databases',
      ...newer('/^vmdb'),
    ]),
    pick(random, [
      'all',
      'all',
      'cloudforms',
      '+staff',
      '"all"',
      '"Odd, name",zabbix',
      '@lists/roles',
      ...newer('"/^(z|c)"'),
    ]),
    pick(random, ['all', '127.0.0.0/8', '127.0.1.66/32', '127.0.1.0 255.255.255.0', '127.2/16', '127.0.0.1/32']),
    pick(random, ['md5', 'md5', 'scram-sha-256', 'password', 'trust', 'reject', 'reject']),
  ].join(pick(random, [' ', '\t', ...(version >= 14 ? [' \\\n  '] : [])]));
}

/** The files are outside the data directory, as on Debian. */
function writeRules(random: Random, folder: string, version: number): void {
  const draw = (): string =>
    Array.from({ length: between(random, 1, 4) }, () => `${drawRule(random, version)} # a comment\n`).join('');
  mkdirSync(join(folder, 'lists'), { recursive: true });
  mkdirSync(join(folder, 'rules.d'), { recursive: true });
  writeFileSync(join(folder, 'lists/databases'), 'staff,\n  zabbix\n');
  writeFileSync(join(folder, 'lists/roles'), '# the team\n"Odd, name"\n@more\n');
  writeFileSync(join(folder, 'lists/more'), 'cloudforms');
  writeFileSync(join(folder, 'rules.d/1.conf'), draw().replaceAll('@lists', '@../lists'));
  const included = version >= 16 ? 'include_dir rules.d\ninclude_if_exists none.conf\n' : '';
  const own = 'local all postgres peer\nhost replication,all mover 127.0.0.1/32 scram-sha-256\n';
  writeFileSync(join(folder, 'pg_hba.conf'), own + draw() + included + draw());
}

const settings = [
  ['timezone', 'Asia/Kathmandu'],
  ['datestyle', 'German, DMY'],
  ['work_mem', '13MB'],
  ['search_path', '"a b", public'],
  ['app.tenant', "it's \\ mine"],
  ['statement_timeout', '7min'],
  ['bytea_output', 'escape'],
] as const;

const settingsSql = `SELECT current_user, rolsuper, rolcreatedb, rolconnlimit,
  ${settings.map(([name], n) => `current_setting('${name}', true) AS s${n}`).join()} FROM pg_roles WHERE rolname = current_user`;

/** Returns the password of each role. */
async function createOddServer(random: Random, move: Move, version: number): Promise<ReadonlyMap<string, string>> {
  const { root, bindir } = move.from;
  const data = oldData(move);
  await must(asService(`${bindir}/initdb`, '-N', '-D', data, '--encoding=UTF8', '--locale=C.UTF-8'));
  writeRules(random, root, version);
  appendFileSync(
    join(data, 'postgresql.conf'),
    `hba_file = '${root}/pg_hba.conf'\nfsync = off\ninclude '${root}/outside.conf'\n`,
  );
  const sql = [
    `SET password_encryption = 'scram-sha-256'; CREATE ROLE mover SUPERUSER LOGIN PASSWORD '${passwords.source}'`,
  ];
  sql.push('CREATE ROLE staff; CREATE ROLE team IN ROLE staff');
  const given = new Map(roles.map((role) => [role, chance(random, 0.85) ? wishedPassword(role) : 'another']));
  for (const [role, password] of given)
    sql.push(
      `SET password_encryption = '${pick(random, ['md5', 'scram-sha-256'])}'`,
      `CREATE ROLE "${role}" ${pick(random, ['LOGIN', 'LOGIN', 'LOGIN CREATEDB', 'LOGIN CONNECTION LIMIT 9', 'NOLOGIN'])} PASSWORD '${password}'`,
      ...(chance(random, 0.4) ? [`GRANT ${pick(random, ['staff', 'team'])} TO "${role}"`] : []),
    );
  sql.push(...databases.map((name) => `CREATE DATABASE ${name} OWNER cloudforms`));
  const lines: Record<string, string[]> = {
    'outside.conf': [],
    'main/postgresql.conf': [],
    'main/postgresql.auto.conf': [],
  };
  for (const [name, value] of shuffle(random, settings).slice(2)) {
    const file = pick(random, ['catalog', ...Object.keys(lines)]);
    const scope = pick(random, ['ROLE zabbix', 'DATABASE zabbix', 'ROLE cloudforms IN DATABASE staff', 'ROLE ALL']);
    if (file === 'catalog') sql.push(`ALTER ${scope} SET ${name} = $$${value}$$`);
    else lines[file]?.push(`${name} = '${value.replaceAll(/['\\]/g, '$&$&')}'\n`);
  }
  rmSync(join(root, 'outside.conf'), { force: true });
  for (const [file, texts] of Object.entries(lines)) appendFileSync(join(root, file), texts.join(''));
  await startSource(move);
  await ask(move.from, 'postgres', sql.join(';\n'));
  return given;
}

async function tryAll(port: number, logins: readonly Login[]): Promise<readonly (string | undefined)[]> {
  const answers = [];
  for (const login of logins) answers.push(await tryLogin({ host: '127.0.0.1', port }, login, settingsSql));
  return answers;
}

const namesLogin = (said: string, { user, database }: Login): boolean =>
  said.includes(`${user} to ${database}`) ||
  said.includes(`give ${user} another password`) ||
  said.includes(`the role ${user} changes`);

async function moveOddServer(move: Move, random: Random, version: number): Promise<void> {
  const given = await createOddServer(random, move, version);
  const logins: Login[] = [...given].flatMap(([user, password]) =>
    databases.flatMap((database) => addresses.map((from) => ({ user, password, database, from, tls: false }))),
  );
  const before = await tryAll(move.from.port, logins);
  const login = { address: '127.0.0.1', port: move.from.port, user: 'mover', password: { file: 'unused' }, stop: true };
  const source = version === 17 ? { clone: login } : { dump: login };
  const differences = await listDifferences(move, { source });
  expect(
    differences.every(({ code }) => code === 'SOURCE_DIFFERS'),
    JSON.stringify(differences),
  );
  const said = differences.map((one) => (one.code === 'SOURCE_DIFFERS' ? one.says : '')).join('\n');
  // A difference that first shows in the downtime fails this run.
  await bring(
    move,
    source,
    undefined,
    differences.map((one) => (one.code === 'SOURCE_DIFFERS' ? one.id : '')),
  );
  await startRegion(move, source);
  const after = await tryAll(move.to.port, logins);
  const changed = logins.filter((_, n) => before[n] !== after[n]);
  expectEqual(changed.filter((one) => !namesLogin(said, one)).map(describeLogin), [], `not named by "${said}"`);
  const isNamedInVain = (one: Login): boolean =>
    one.from === '127.0.0.1' &&
    said.includes(`login of ${one.user} to ${one.database} from addresses such as 127.0.0.1 is refused`) &&
    given.get(one.user) === wishedPassword(one.user) &&
    !changed.includes(one);
  expectEqual(logins.filter(isNamedInVain).map(describeLogin), [], `named without a change by "${said}"`);
}

/** A server of 17 is cloned, and one of 13 is dumped into 17. */
export async function moveOddServers(given: Move, seed: number): Promise<void> {
  for (let round = 0; round < 6; round++) {
    const version = round % 3 === 2 ? 13 : 17;
    const move = await fromVersion(given, version);
    await moveOddServer(move, seeded(seed * 100 + round), version);
    for (const server of [move.from, move.to]) {
      await end(server);
      rmSync(join(server.root, 'main'), { recursive: true });
    }
  }
}
