// Examines the databases of a restored server. One database or table that cannot be read does not keep the others from being examined.
import { join } from 'node:path';
import { readByteRange } from '../../lib/host/files/bounded-read.ts';
import { describeError, type Job } from '../../lib/jobs/job.ts';
import { maxProgramHours } from '../../lib/jobs/programs.ts';
import { queryServer, withSession } from '../../lib/jobs/server.ts';
import { readBoolean, readCount, readText } from '../../lib/postgres/client/row.ts';
import type { Session } from '../../lib/postgres/client/session.ts';
import { quoteLiteral } from '../../lib/postgres/sql/quoting.ts';

/** `dropped`: DROP DATABASE has started, and will never commit here. `isDropUnderWay`: that statement had not ended at the recovery target. */
type Database = {
  readonly oid: number;
  readonly name: string;
  readonly isOpen: boolean;
  readonly isDropped: boolean;
  readonly isDropUnderWay: boolean;
};

// DROP DATABASE marks the database as invalid (datconnlimit) and removes its files in WAL records before its commit.
const databasesSql = `select d.oid::int8::float8 as oid, datname, datallowconn, xmax::text::float8 as xmax,
 datconnlimit = -2 or pg_stat_file(case when dattablespace = 1663 then 'base' else 'pg_tblspc/' || dattablespace || '/PG_'
   || current_setting('server_version_num')::int / 10000 || '_' || (select catalog_version_no from pg_control_system()) end
   || '/' || d.oid || '/pg_filenode.map', true) is null as dropped from pg_database d order by datname`;

async function listDatabases(data: string): Promise<readonly Database[]> {
  return (await queryServer(data, databasesSql)).map((row) => {
    const [isDropped, xmax] = [readBoolean(row, 'dropped'), readCount(row, 'xmax')];
    return {
      ...{ oid: readCount(row, 'oid'), name: readText(row, 'datname'), isOpen: readBoolean(row, 'datallowconn') },
      ...{ isDropped, isDropUnderWay: isDropped && xmax !== 0 && !hasEnded(data, xmax) },
    };
  });
}

/**
 * Returns true if the WAL had the commit or rollback of a transaction. SQL calls a transaction that never ended "aborted" as well, so the
 * function reads its two bits in pg_xact (clog.c). The caller has flushed that directory with a checkpoint.
 */
function hasEnded(data: string, xid: number): boolean {
  const perFile = 32 * 8192 * 4;
  const file = join(
    data,
    'pg_xact',
    Math.floor(xid / perFile)
      .toString(16)
      .toUpperCase()
      .padStart(4, '0'),
  );
  const from = Math.floor((xid % perFile) / 4);
  return (((readByteRange(file, { from, to: from + 1 })?.[0] ?? 0) >> ((xid % 4) * 2)) & 3) !== 0;
}

const lostTablespacesSql = `select spcname from pg_tablespace
 where oid not in (1663, 1664) and pg_stat_file('pg_tblspc/' || oid, true) is null order by 1`;

/** Returns the databases and tablespaces whose removal was replayed without its commit, as `the database NAME`. */
export async function listUnfinishedDrops(data: string): Promise<readonly string[]> {
  await withSession({ data, timeoutMs: maxProgramHours * 3_600_000 }, (session) => session.query('checkpoint'));
  const databases = (await listDatabases(data)).filter(({ isDropUnderWay }) => isDropUnderWay);
  const tablespaces = await queryServer(data, lostTablespacesSql);
  return [
    ...databases.map(({ name }) => `the database ${name}`),
    ...tablespaces.map((row) => `the tablespace ${readText(row, 'spcname')}`),
  ];
}

/** `read`: the names of the databases without a problem. */
export type Examination = { readonly read: readonly string[]; readonly problems: readonly string[] };

/** Returns the problems of one database. */
export type DatabaseReader = (session: Session, job: Job) => Promise<readonly string[]>;

/** Reads each database, also templates and closed ones. No session opens template0, which must stay as initdb has made it. */
export async function examineDatabases(job: Job, data: string, reader: DatabaseReader): Promise<Examination> {
  const [read, problems]: [string[], string[]] = [[], []];
  for (const database of await listDatabases(data)) {
    const { name } = database;
    const obstacle = findObstacle(database);
    if (obstacle !== undefined) job.progress(`the database ${name} was not read: ${obstacle}`);
    if (obstacle !== undefined || name === 'template0') continue;
    const found = await readDatabase(job, { data, database }, reader).catch((error: unknown) => [describeError(error)]);
    job.signal.throwIfAborted();
    problems.push(...found.map((problem) => `the database ${name}: ${problem}`));
    if (found.length === 0) read.push(name);
  }
  return { read, problems };
}

function findObstacle({ isDropped, name }: Database): string | undefined {
  if (isDropped) return 'DROP DATABASE has made it invalid';
  return name.includes('\uFFFD') ? 'its name is not UTF-8' : undefined;
}

async function readDatabase(
  job: Job,
  { data, database: { oid, name, isOpen } }: { readonly data: string; readonly database: Database },
  reader: DatabaseReader,
): Promise<readonly string[]> {
  const allowConnections = async (isAllowed: boolean): Promise<void> => {
    if (!isOpen) await queryServer(data, 'update pg_database set datallowconn = $2 where oid = $1', [oid, isAllowed]);
  };
  await allowConnections(true);
  // SQL_ASCII: the server converts no text, so no name fails in a database of another encoding.
  const options = {
    data,
    database: name,
    timeoutMs: maxProgramHours * 3_600_000,
    settings: { client_encoding: 'SQL_ASCII', session_preload_libraries: '' },
  };
  return withSession(options, (session) => {
    job.signal.addEventListener('abort', session.destroy);
    return reader(session, job).finally(() => job.signal.removeEventListener('abort', session.destroy));
  }).finally(() => allowConnections(false));
}

// Unlogged and temporary relations lose their files or their content in every recovery. The query locks no relation.
const lostRelationsSql = `select oid::regclass::text as name from pg_class
 where relpersistence = 'p' and pg_relation_filepath(oid) is not null and pg_stat_file(pg_relation_filepath(oid), true) is null limit 5`;

/** Reads the catalog, and looks for the file of each table and index. */
export const findLostRelations: DatabaseReader = async (session) =>
  (await session.query(lostRelationsSql)).map((row) => `${readText(row, 'name')} has no file`);

// One transaction for each table needs few locks. Names stay in the server, because they may not be UTF-8.
const readTableSql = (oid: number): string =>
  `do $$ begin execute format('copy (table only %s) to ''/dev/null''', ${oid}::regclass); end $$`;

/** Reads every row of every table. Changes the data: prepared transactions are rolled back, because their locks would block the reading. */
export const readAllRows: DatabaseReader = async (session, job) => {
  for (const row of await session.query('select gid from pg_prepared_xacts where database = current_database()'))
    await session.query(`rollback prepared ${quoteLiteral(readText(row, 'gid'))}`);
  const problems = [...(await findLostRelations(session, job))];
  const tables = await session.query(
    `select oid::int8::float8 as oid from pg_class where relkind in ('r', 'm') and relispopulated and relpersistence <> 't'`,
  );
  for (const oid of tables.map((row) => readCount(row, 'oid'))) {
    job.signal.throwIfAborted();
    await session.query(readTableSql(oid)).catch(async (error: unknown) => {
      const [table] = await session.query(`select ${oid}::regclass::text as name`);
      problems.push(`${String(table?.['name'])}: ${describeError(error)}`);
    });
  }
  return problems;
};
