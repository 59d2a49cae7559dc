// Each key that describes roles, databases, access or settings is added, changed and removed. Afterwards the server
// agrees with the file, or apply has refused; and the history has what the server shows.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseDocument } from 'yaml';
import { accessRuleSchema } from '../../../region/file/schema/access.ts';
import { databasesSchema, rolesSchema } from '../../../region/file/schema/roles.ts';
import { untilPrimary } from '../../harness/region/kinds/jobs.ts';
import { sqlOn } from '../../harness/region/several.ts';
import { withRegionFile, type Stage } from '../../harness/region/stage.ts';
import type { RegionCase } from '../../harness/suite/on-testbed.ts';

const serverSql = `select json_build_object(
 'roles', (select json_object_agg(rolname, concat_ws(' ', case when rolcanlogin then 'login' end, case when rolsuper then 'superuser' end,
    case when rolcreatedb then 'createdb' end, case when rolcreaterole then 'createrole' end, case when rolreplication then 'replication' end,
    nullif(rolconnlimit, -1), (select string_agg(roleid::regrole::text, ' ' order by roleid) from pg_auth_members where member = r.oid)))
   from pg_roles r where rolname in ('anna', 'bert', 'cloudforms')),
 'databases', array(select concat_ws(' ', datname, datdba::regrole, pg_encoding_to_char(encoding), datcollate) from pg_database where datname = 'shop'),
 'rules', array(select concat_ws(' ', type, database, user_name, address, auth_method, options) from pg_hba_file_rules
   where user_name && '{anna,bert}' or address like '10.8.%'),
 'work_mem', current_setting('work_mem'))`;

type Server = Readonly<{
  roles: object;
  databases: readonly string[];
  rules: readonly string[];
  work_mem: string;
  extensions: string;
}>;

/** `keys`: below `postgres`. `server`: what differs from the round before; missing if apply must refuse. */
type Round = Readonly<{
  keys: Readonly<Record<string, unknown>>;
  server?: Partial<Server>;
  history?: readonly RegExp[];
}>;

function listRounds(first: object, second: object): readonly Round[] {
  const rights = { login: true, superuser: true, createdb: true, createrole: true, replication: true };
  const anna = { name: 'anna', password: first, ...rights, connections: 5, member_of: ['pg_monitor', 'bert'] };
  const shop = { name: 'shop', owner: 'anna', encoding: 'LATIN1', locale: 'C', extensions: ['pg_trgm'] };
  const ldap = { method: 'ldap', options: { ldapserver: 'a', ldapbasedn: 'b', ldapbinddn: 'c' }, password: first };
  const rule = { type: 'host', database: 'shop', role: 'anna', address: '10.8.0.0/24', ...ldap };
  const denied = Object.fromEntries(Object.keys(rights).map((right) => [right, false]));
  const added = { roles: [anna, { name: 'bert' }], databases: [shop], access: [rule], settings: { work_mem: '5MB' } };
  const granted = {
    roles: {
      cloudforms: 'login',
      anna: 'login superuser createdb createrole replication 5 pg_monitor bert',
      bert: 'login',
    },
  };
  const changedShop = { ...shop, owner: 'bert', extensions: ['hstore'] };
  return [
    {
      keys: added,
      server: {
        ...granted,
        databases: ['shop anna LATIN1 C'],
        rules: [
          'host {shop} {anna} 10.8.0.0 ldap {ldapserver=a,ldapbasedn=b,ldapbinddn=c,ldapbindpasswd=first,ldapscope=2}',
        ],
        work_mem: '5MB',
        extensions: 'pg_trgm',
      },
      history: [/roles\[anna\]\.superuser: \(not set\) -> true/, /access: add /, /work_mem: .* -> 5MB/],
    },
    { keys: { ...added, databases: [{ ...shop, encoding: 'UTF8' }] } },
    { keys: { ...added, databases: [{ ...shop, locale: 'C.UTF-8' }] } },
    {
      keys: {
        roles: [
          { name: 'anna', password: second, ...denied, connections: 6, member_of: ['pg_read_all_data'] },
          { name: 'bert' },
        ],
        databases: [changedShop],
        access: [{ type: 'hostnossl', database: 'all', role: 'bert', address: '10.8.1.0/24', method: 'reject' }],
        settings: { work_mem: '6MB' },
        clients: ['10.77.0.0/24', '10.8.2.0/24'],
      },
      server: {
        roles: { cloudforms: 'login', anna: '6 pg_read_all_data', bert: 'login' },
        databases: ['shop bert LATIN1 C'],
        rules: ['hostnossl {all} {bert} 10.8.1.0 reject', 'host {vmdb_production} {cloudforms} 10.8.2.0 scram-sha-256'],
        work_mem: '6MB',
        extensions: 'hstore pg_trgm',
      },
      history: [
        /member_of: remove pg_monitor/,
        /pg_trgm is no longer in the file, and stays/,
        /password: another secret/,
      ],
    },
    { keys: { roles: added.roles, databases: [changedShop] }, server: { ...granted, rules: [], work_mem: '4MB' } },
    {
      keys: { roles: [{ name: 'anna' }, { name: 'bert' }] },
      server: { roles: { cloudforms: 'login', anna: 'login', bert: 'login' } },
      history: [/superuser: true -> \(not set\)/, /databases\[shop\]\.owner: bert is no longer in the file, and stays/],
    },
    { keys: { roles: added.roles }, server: granted },
    { keys: {}, server: { roles: { cloudforms: 'login', anna: '', bert: '' } } },
  ];
}

/** A key that is added to the schema must be added here too. */
function expectAllKeys({ roles, databases, access }: Round['keys']): void {
  const schemas = [rolesSchema.element, databasesSchema.element, accessRuleSchema];
  const listKeys = (value: object | undefined) => Object.keys(value ?? {}).toSorted();
  assert.deepEqual(
    [roles, databases, access].map((list) => listKeys((list as object[])[0])),
    schemas.map(({ shape }) => listKeys(shape)),
  );
}

async function readServer(stage: Stage): Promise<Server> {
  const node = await untilPrimary(stage);
  const extensionsSql = "select string_agg(extname, ' ' order by extname) from pg_extension where extname <> 'plpgsql'";
  const extensions = await sqlOn(stage, { node, database: 'shop' }, extensionsSql);
  return { ...(JSON.parse(await sqlOn(stage, node, serverSql)) as Server), extensions };
}

async function apply(plain: Stage, keys: Round['keys']): Promise<number> {
  const file = parseDocument(plain.region.text);
  for (const [key, value] of Object.entries(keys)) file.setIn(['postgres', key], JSON.parse(JSON.stringify(value)));
  const { cfha, region } = withRegionFile(plain, 'keys.yaml', file.toString());
  const { code, stdout, stderr } = await plain.on('admin', [cfha, 'apply', region.path, '--yes']);
  plain.say(stdout + stderr);
  return code;
}

async function play(plain: Stage): Promise<void> {
  for (const secret of ['first', 'second'])
    writeFileSync(join(plain.region.folder, secret), `${secret}\n`, { mode: 0o600 });
  const rounds = listRounds({ file: 'first' }, { file: 'second' });
  rounds.slice(0, 1).forEach(({ keys }) => expectAllKeys(keys));
  let [expected, recorded] = [{}, ''];
  for (const { keys, server, history = [] } of rounds) {
    assert.equal(await apply(plain, keys), server === undefined ? 2 : 0);
    assert.deepEqual(await readServer(plain), (expected = { ...expected, ...server }));
    const before = recorded;
    recorded = await plain.must('admin', [plain.cfha, 'history', plain.region.path, '--changes']);
    if (server === undefined) assert.equal(recorded, before);
    for (const pattern of history) assert.match(recorded, pattern);
  }
  await sqlOn(plain, await untilPrimary(plain), 'alter role anna login');
  assert.equal(await apply(plain, {}), 0);
  assert.deepEqual((await readServer(plain)).roles, { cloudforms: 'login', anna: 'login', bert: '' });
}

export const keysCase: RegionCase = {
  level: 'full',
  name: 'each key of roles, databases, access and settings is added, changed and removed',
  play,
};
