// A server of PostgreSQL 13 as an administrator may have it, and a new instance of 17 that gets its roles and
// databases.
import { appendFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { passwords } from '../../unit/bootstrap/pretend-hosts.ts';
import type { Rig } from '../agent/side.ts';
import { ensureInstallation, type InstallableVersion } from '../postgres/installations.ts';
import { end, makeServer, must, type Server } from './server.ts';
import { expect } from '../waiting.ts';

export type Move = Readonly<{ from: Server; to: Server }>;

export const asService = (...argv: readonly string[]) =>
  ['env', '-C', '/', 'runuser', '-u', 'postgres', '--', ...argv] as const;

/** Both have a folder; neither has data yet. */
export function makeMove(rig: Rig, n: number): Promise<Move> {
  const [from, to] = [makeServer(rig, 2 * n), makeServer(rig, 2 * n + 1)];
  return Promise.all([ensureInstallation(13), ensureInstallation(17)]).then(([older, newer]) => ({
    from: { ...from, bindir: older },
    to: { ...to, bindir: newer },
  }));
}

/** Returns the move with the programs of another version for the source. */
export async function fromVersion({ from, to }: Move, version: InstallableVersion): Promise<Move> {
  return { from: { ...from, bindir: await ensureInstallation(version) }, to };
}

export async function endMove(move: Promise<Move>): Promise<void> {
  const { from, to } = await move;
  await end(from);
  await end(to);
}

export const oldData = ({ from }: Move): string => join(from.root, 'main');

export async function startSource({ from }: Move, environment: readonly string[] = []): Promise<void> {
  const options = `-k ${from.root} -p ${String(from.port)}`;
  const data = join(from.root, 'main');
  await must(
    asService(
      'env',
      ...environment,
      `${from.bindir}/pg_ctl`,
      '-D',
      data,
      '-w',
      '-l',
      `${from.root}/log`,
      '-o',
      options,
      'start',
    ),
  );
}

/** Throws unless a move has kept the source from starting. Then starts it as the manual says. */
export async function goBack(move: Move): Promise<void> {
  const start = await startSource(move).then(
    () => 'has started',
    () => 'is barred',
  );
  expect(start === 'is barred', 'the old server has started after the move');
  rmSync(join(oldData(move), 'standby.signal'));
  await startSource(move);
}

export async function stopSource({ from }: Move): Promise<void> {
  await must(asService(`${from.bindir}/pg_ctl`, '-D', join(from.root, 'main'), '-w', '-m', 'fast', 'stop'));
}

/** Runs SQL as the superuser in one database. */
export async function ask({ root, port, bindir }: Server, database: string, sql: string): Promise<string> {
  const psql = [`${bindir}/psql`, '-XAtq', '-h', root, '-p', String(port), '-v', 'ON_ERROR_STOP=1', '-d', database];
  return (await must(asService(...psql, '-f', '-'), sql)).trim();
}

const content = `
CREATE ROLE mover SUPERUSER LOGIN PASSWORD '${passwords.source}';
CREATE ROLE reporting NOLOGIN;
CREATE ROLE "root" LOGIN CREATEDB CONNECTION LIMIT 7 PASSWORD 'smartvm' IN ROLE reporting;
ALTER ROLE "root" SET search_path = 'app, public';
ALTER ROLE "root" SET work_mem = '7MB';
CREATE ROLE reader LOGIN IN ROLE reporting;
ALTER ROLE reader SET role = 'reporting';
CREATE DATABASE vmdb_production OWNER "root";
CREATE DATABASE "a b=c" TEMPLATE template0 ENCODING 'LATIN1' LOCALE 'C';
CREATE TABLE notes AS SELECT 'kept in the database postgres' AS text;
\\connect vmdb_production
SET ROLE "root";
CREATE TABLE vms (id bigserial PRIMARY KEY, name text NOT NULL, at timestamptz DEFAULT now());
INSERT INTO vms (name) SELECT md5(n::text) FROM generate_series(1, 20000) n;
CREATE INDEX ON vms (name);
GRANT SELECT ON vms TO reporting;
CREATE VIEW names AS SELECT name FROM vms;
RESET ROLE;
CREATE EXTENSION pg_trgm;
SELECT lo_from_bytea(0, 'a large object');
`;

/** Creates the server and starts it: roles, grants and databases that no region file names. */
export async function createSource(move: Move): Promise<void> {
  const { from } = move;
  const data = oldData(move);
  await must(asService(`${from.bindir}/initdb`, '-D', data, '--encoding=UTF8', '--locale=C.UTF-8', '-A', 'peer'));
  appendFileSync(join(data, 'postgresql.conf'), "password_encryption = 'scram-sha-256'\nfsync = off\n");
  writeFileSync(join(data, 'pg_hba.conf'), 'local all all peer\nhost all all 127.0.0.1/32 scram-sha-256\n');
  await startSource(move);
  await ask(from, 'postgres', content);
}

const questions: readonly (readonly [database: string, sql: string])[] = [
  [
    'vmdb_production',
    'SELECT count(*), sum(hashtextextended(vms::text, 7)), (SELECT last_value FROM vms_id_seq) FROM vms',
  ],
  [
    'vmdb_production',
    "SELECT relname, pg_get_userbyid(relowner), has_table_privilege('reporting', oid, 'SELECT') FROM pg_class WHERE relnamespace = 'public'::regnamespace AND relkind <> 'i' ORDER BY 1",
  ],
  ['vmdb_production', 'SELECT lo_get(oid) FROM pg_largeobject_metadata'],
  ['postgres', 'SELECT * FROM notes'],
  [
    'postgres',
    "SELECT datname, pg_encoding_to_char(encoding), datcollate FROM pg_database WHERE datname ~ '^(a|vmdb)' ORDER BY 1",
  ],
  [
    'postgres',
    `SELECT a.rolname, a.rolsuper, a.rolcreatedb, a.rolcanlogin, a.rolconnlimit, a.rolpassword, rolconfig,
    ARRAY(SELECT roleid::regrole FROM pg_auth_members WHERE member = a.oid)
    FROM pg_authid a JOIN pg_roles r ON r.oid = a.oid WHERE a.rolname IN ('mover', 'root', 'reporting', 'reader') ORDER BY 1`,
  ],
];

/** Returns everything that must be the same in both: rows, sequences, owners, grants, roles with their passwords. */
export async function describeContent(server: Server): Promise<readonly string[]> {
  const answers: string[] = [];
  for (const [database, sql] of questions) answers.push(await ask(server, database, sql));
  return answers;
}
