// Examines the databases of a restored server. One database or table that cannot be read does not keep the others from
// being examined.
import { describeError, type Job } from '../../lib/jobs/job.ts';
import { listDatabaseStates, type DatabaseState } from '../../lib/jobs/lost-files/databases.ts';
import { findLostRelations } from '../../lib/jobs/lost-files/relations.ts';
import { maxProgramHours, queryServer, runCheckpoint, withSession } from '../../lib/jobs/server.ts';
import { readCount, readText } from '../../lib/postgres/client/row.ts';
import type { Session } from '../../lib/postgres/client/session.ts';
import { quoteLiteral } from '../../lib/postgres/sql/quoting.ts';
import { explainMissingFile } from '../../lib/postgres/second-server/installation.ts';

const lostTablespacesSql = `select spcname from pg_tablespace
 where oid not in (1663, 1664) and pg_stat_file('pg_tblspc/' || oid, true) is null order by 1`;

/** Returns the databases and tablespaces whose removal was replayed without its commit, as `the database NAME`. */
export async function listUnfinishedDrops(data: string, signal: AbortSignal): Promise<readonly string[]> {
  await runCheckpoint(data, signal);
  const databases = (await listDatabaseStates(data)).filter(({ isDropUnderWay }) => isDropUnderWay);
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

/** Reads each database, also templates and closed ones. */
export async function examineDatabases(job: Job, data: string, reader: DatabaseReader): Promise<Examination> {
  const read: string[] = [];
  const problems: string[] = [];
  for (const database of await listDatabaseStates(data)) {
    const { name } = database;
    if (database.isDropped) job.progress(`the database ${name} was not read: DROP DATABASE has made it invalid`);
    if (!needsExamination(database)) continue;
    const found = await examineDatabase(job, { data, database }, reader).catch((error: unknown) => [
      describeError(error),
    ]);
    job.signal.throwIfAborted();
    problems.push(...found.map((problem) => `the database ${name}: ${explainMissingFile(problem)}`));
    if (found.length === 0) read.push(name);
  }
  return { read, problems };
}

type DatabasePlace = { readonly data: string; readonly database: DatabaseState };

/** No session opens template0, which must stay as initdb has made it. */
const needsExamination = ({ name, isDropped, loss }: DatabaseState): boolean =>
  !isDropped && (name !== 'template0' || loss !== undefined);

async function examineDatabase(
  job: Job,
  { data, database }: DatabasePlace,
  reader: DatabaseReader,
): Promise<readonly string[]> {
  if (database.loss !== undefined) return [database.loss];
  if (!database.name.includes('\uFFFD')) return readDatabase(job, { data, database }, reader);
  // A client can ask only for a name in UTF-8. So the database gets another name for a while, and the session remembers
  // the real one.
  return withSession({ data }, async ({ query }) => {
    const oid = database.oid;
    const name = `cfha_reading_${database.oid}`;
    await query(`select set_config('cfha.name', datname, false) is null from pg_database where oid = $1`, [oid]);
    await query('update pg_database set datname = $2 where oid = $1', [oid, name]);
    return readDatabase(job, { data, database: { ...database, name } }, reader).finally(() =>
      query(`update pg_database set datname = current_setting('cfha.name') where oid = $1`, [oid]),
    );
  });
}

async function readDatabase(
  job: Job,
  { data, database: { oid, name, isOpen } }: DatabasePlace,
  reader: DatabaseReader,
): Promise<readonly string[]> {
  const allowConnections = async (isAllowed: boolean): Promise<void> => {
    if (!isOpen) await queryServer(data, 'update pg_database set datallowconn = $2 where oid = $1', [oid, isAllowed]);
  };
  await allowConnections(true);
  // SQL_ASCII: the server converts no text, so no name fails in a database of another encoding.
  const options = {
    data,
    signal: job.signal,
    database: name,
    timeoutMs: maxProgramHours * 3_600_000,
    settings: { client_encoding: 'SQL_ASCII', session_preload_libraries: '' },
  };
  return withSession(options, (session) => reader(session, job)).finally(() => allowConnections(false));
}

// One transaction for each table needs few locks. Names stay in the server, because they may not be UTF-8.
const readTableSql = (oid: number): string =>
  `do $$ begin execute format('copy (table only %s) to ''/dev/null''', ${oid}::regclass); end $$`;

/**
 * Reads every row of every table. Changes the data: prepared transactions are rolled back, because their locks would
 * block the reading.
 */
export const readAllRows: DatabaseReader = async (session, job) => {
  for (const row of await session.query('select gid from pg_prepared_xacts where database = current_database()'))
    await session.query(`rollback prepared ${quoteLiteral(readText(row, 'gid'))}`);
  const problems = [...(await findLostRelations(session))];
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
