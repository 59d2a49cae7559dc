// An old server as years of use leave it, and the logins of its clients.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Login } from '../../../harness/move/logins.ts';
import type { OldServer } from '../../../harness/move/old-server.ts';
import { createSelfSigned } from '../../../harness/postgres/certificate.ts';
import { adminAddress } from '../../../harness/testbed/layout.ts';
import { must } from '../../../harness/testbed/processes.ts';

export const rejectedAddress = '10.77.0.66';
export const strangerAddress = '10.77.0.67';

const rules = `local all,replication all peer
host all all ${rejectedAddress}/32 reject
host replication,all postgres 10.77.0.0/24 md5
host replication,all streamer ${adminAddress}/32 md5
hostssl accounts reporter 10.77.0.0 255.255.255.0 cert map=reports
host vmdb_production cloudforms ${adminAddress}/32 md5
hostssl sameuser @others 10.77.0.0/24 md5
host accounts +clerks ${adminAddress}/32 scram-sha-256
`;

const formatRolesSql = (secret: string): readonly string[] => [
  `SET password_encryption = md5; ALTER ROLE cloudforms PASSWORD '${secret}'; CREATE ROLE zabbix LOGIN PASSWORD 'zabbix';
   CREATE ROLE streamer LOGIN REPLICATION PASSWORD 'streamer'; SET password_encryption = 'scram-sha-256';
   CREATE ROLE clerks; CREATE ROLE "Ann Clerk" LOGIN PASSWORD 'ann' IN ROLE clerks; CREATE ROLE reporter LOGIN;
   CREATE ROLE keeper NOLOGIN PASSWORD 'keeper' IN ROLE clerks; ALTER ROLE zabbix SET temp_buffers = '9MB'`,
  'CREATE DATABASE zabbix OWNER zabbix',
  "CREATE DATABASE accounts OWNER keeper TEMPLATE template0 LOCALE 'en_US.UTF-8'",
  "ALTER DATABASE accounts SET datestyle = 'German, DMY'",
  'CREATE UNLOGGED TABLE carts AS SELECT generate_series(1, 1000) AS n',
  "SELECT pg_create_logical_replication_slot('changes', 'test_decoding')",
  "SELECT pg_create_physical_replication_slot('archiver', true), pg_create_physical_replication_slot('forgotten', true)",
];

export const accountNames = "'user' || (ARRAY['-', '_', '.', ''])[n % 4 + 1] || n";

/** Returns the logins to compare. Each role tries each database from each address, with and without TLS. */
export async function makeUntidy(old: OldServer): Promise<readonly Login[]> {
  const { stage, folder, data } = old;
  const { secret } = stage.region.passwords.cloudforms;
  const server = createSelfSigned();
  const client = createSelfSigned();
  const settings = `hba_file = '${folder}/pg_hba.conf'\nident_file = '${folder}/pg_ident.conf'\ninclude '${folder}/outside.conf'\nwal_level = logical\n`;
  const files = {
    'pg_hba.conf': rules,
    others: 'zabbix\n',
    'pg_ident.conf': 'reports db1 reporter\n',
    'outside.conf': `timezone = 'Asia/Tokyo'\napp.tenant = 'north'\nssl = on\nssl_cert_file = '${folder}/server.pem'
ssl_key_file = '${folder}/server.pem'\nssl_ca_file = '${folder}/clients.pem'\n`,
    'server.pem': server.cert + server.key,
    'clients.pem': client.cert,
  };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text, { mode: 0o600 });
  await must('chown', ['postgres:', ...Object.keys(files).map((name) => join(folder, name))]);
  writeFileSync(join(data, 'postgresql.conf'), settings, { flag: 'a' });
  await old.run('pg_ctl', '-D', data, '-l', `${data}.log`, 'restart');
  for (const sql of formatRolesSql(secret)) await old.sql(sql);
  const accounts = `CREATE TABLE accounts (name text PRIMARY KEY); INSERT INTO accounts SELECT ${accountNames} FROM generate_series(1, 2000) n`;
  await old.run('psql', '-Xq', '-d', 'accounts', '-c', accounts);
  for (const address of [rejectedAddress, strangerAddress])
    await stage.must('admin', ['ip', 'address', 'replace', `${address}/32`, 'dev', 'lo']);
  const passwords = { cloudforms: secret, zabbix: 'zabbix', 'Ann Clerk': 'ann', keeper: 'keeper', reporter: 'none' };
  return Object.entries(passwords).flatMap(([user, password]) =>
    ['vmdb_production', 'zabbix', 'accounts'].flatMap((database) =>
      [adminAddress, rejectedAddress, strangerAddress].flatMap((from) =>
        [false, user === 'reporter' ? client : true].map((tls) => ({ user, password, database, from, tls })),
      ),
    ),
  );
}
