// Connects a job to a PostgreSQL server of this node, as its superuser.
import { addAbortListener } from 'node:events';
import { readText as readFileText } from '../host/files/disk.ts';
import { getOwnIdentity } from '../host/identity.ts';
import { OperationalError } from '../host/processes/exec.ts';
import { describeSessionFailure } from '../postgres/client/failure.ts';
import { readText } from '../postgres/client/row.ts';
import { openSession, type ConnectionTarget, type Row, type Session } from '../postgres/client/session.ts';
import { parsePidFile } from '../postgres/server/pidfile.ts';
import { readServerStatus, serverStatusSql, type ServerStatus } from '../postgres/server/queries.ts';

/** The time limit of one SQL statement, such as the rebuilding of an index. */
export const maxProgramHours = 48;

/** `data`: the data directory of the server. `signal` closes the connection, so that a long query fails at once. */
export type JobSessionOptions = { readonly data: string; readonly signal?: AbortSignal } & Partial<
  Pick<ConnectionTarget, 'database' | 'application' | 'timeoutMs' | 'settings' | 'maxBytes' | 'replication'>
>;

const readServerPidFile = (data: string) => parsePidFile(readFileText(`${data}/postmaster.pid`) ?? '');

/** Returns true if postmaster.pid shows a server that accepts connections. */
export const isServerReady = (data: string): boolean => readServerPidFile(data)?.status === 'ready';

function findSocket(data: string): { readonly host: string; readonly port: number } {
  const { socketDirectory: host, port } = readServerPidFile(data) ?? {};
  if (host === undefined || port === undefined)
    throw new OperationalError(`PostgreSQL is not running in ${data}. See cfha status`);
  return { host, port };
}

/** Returns the options with which a program of PostgreSQL connects to the server of a data directory. */
export function listConnectionOptions(data: string): readonly string[] {
  const { host, port } = findSocket(data);
  return [`--host=${host}`, `--port=${port}`, '--no-password'];
}

/**
 * Resets the timeouts that only newer servers know, and that therefore cannot be among the settings at the session's
 * start. A database in SQL_ASCII can have names that are no UTF-8. Without a conversion, such a name does not fail the
 * whole query.
 */
const prepareSessionSql = `select set_config(name, '0', false) from unnest(array['transaction_timeout', 'idle_session_timeout']) name
 where current_setting(name, true) is not null
 union all select set_config('client_encoding', 'SQL_ASCII', false) where current_setting('server_encoding') = 'SQL_ASCII'`;

/**
 * Calls `work` with a session as the role postgres, and ends the session afterwards. The default database is postgres.
 */
export async function withSession<T>(
  { data, signal, ...request }: JobSessionOptions,
  work: (session: Session) => Promise<T>,
): Promise<T> {
  const session = await openSession({
    ...findSocket(data),
    user: 'postgres',
    as: getOwnIdentity(),
    owner: true,
    connectMs: 10_000,
    database: 'postgres',
    application: 'cfha job',
    timeoutMs: 60_000,
    ...request,
  });
  using _ = signal && addAbortListener(signal, session.destroy);
  try {
    signal?.throwIfAborted();
    if (request.replication === undefined) await session.query(prepareSessionSql);
    return await work(session);
  } finally {
    session.end();
  }
}

/** Runs one statement in the database postgres. */
export function queryServer(data: string, sql: string, values?: readonly unknown[]): Promise<readonly Row[]> {
  return withSession({ data }, (session) => session.query(sql, values));
}

/** Returns the status of the PostgreSQL server; undefined if the server is stopped, starting or shutting down. */
export async function queryServerStatus(data: string): Promise<ServerStatus | undefined> {
  if (!isServerReady(data)) return undefined;
  try {
    return readServerStatus((await queryServer(data, serverStatusSql))[0]);
  } catch (error) {
    if (['absent', 'starting'].includes(describeSessionFailure(error).kind)) return undefined;
    throw error;
  }
}

/**
 * Returns the names of the databases that accept connections and are not templates. A datconnlimit of -2 marks a
 * database whose removal was interrupted.
 */
export async function listDatabases(data: string): Promise<readonly string[]> {
  const sql =
    'select datname from pg_database where datallowconn and not datistemplate and datconnlimit <> -2 order by 1';
  return (await queryServer(data, sql)).map((row) => readText(row, 'datname'));
}

/**
 * Returns the SQL that creates a table in the schema cfha_jobs. The SQL fails unless a superuser owns the schema,
 * because another owner's triggers would run as the superuser.
 */
export function formatCreateTableSql(definition: string): string {
  // Two sessions at once would both find the schema missing.
  return `do $$ begin perform pg_advisory_xact_lock(hashtext('cfha_jobs')); end $$;
 create schema if not exists cfha_jobs;
 do $$ begin if (select not rolsuper from pg_namespace, pg_roles r where r.oid = nspowner and nspname = 'cfha_jobs')
 then raise 'the schema cfha_jobs in the database postgres belongs to another role. Rename the schema'; end if; end $$;
 create table if not exists cfha_jobs.${definition}`;
}

/**
 * Returns the rows of a table in the schema cfha_jobs; none if the table is missing or its owner is not a superuser.
 */
export async function queryJobTable({ query }: Session, table: string): Promise<readonly Row[]> {
  const sql = 'select from pg_class c, pg_roles r where c.oid = to_regclass($1) and r.oid = relowner and rolsuper';
  const found = await query(sql, [`cfha_jobs.${table}`]);
  return found.length === 0 ? [] : query(`table cfha_jobs.${table}`);
}

export const readJobTable = (data: string, table: string): Promise<readonly Row[]> =>
  withSession({ data }, (session) => queryJobTable(session, table));

export async function runCheckpoint(data: string, signal: AbortSignal): Promise<void> {
  await withSession({ data, signal, timeoutMs: maxProgramHours * 3_600_000 }, (session) => session.query('checkpoint'));
}
