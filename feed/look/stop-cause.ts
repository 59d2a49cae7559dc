// Finds why the global server applies no changes of a region: the login fails, a table definition differs, or a change
// causes an error.
import * as z from 'zod';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import { describeSessionFailure } from '../../lib/postgres/client/failure.ts';
import type { Session } from '../../lib/postgres/client/session.ts';
import { disableStatementLoggingSql } from '../../lib/postgres/sql/secret-statements.ts';
import { findPendingError } from '../rules/apply-error.ts';
import { findSchemaDifferences } from '../rules/schema-differences.ts';
import type { StopCause } from '../rules/states/stop-cause.ts';
import { withSession, type Login } from './connections.ts';
import { readAppliedPosition } from './next-transaction.ts';
import { parseFactsRow, tableFactsSchema, tablesSql } from './table-facts.ts';

export type StoppedFeed = { readonly subscription: string; readonly publication: string; readonly region: Login };

/**
 * Returns a cause that stops both changes and copies, if there is one. `global`: a superuser's session in the global
 * database.
 */
export async function findCommonCause(global: Session, feed: StoppedFeed): Promise<StopCause | undefined> {
  const login = await findLoginFailure(global, feed.subscription);
  if (login !== undefined) return { state: 'stopped', reason: login };
  const schema = await findFatalSchemaDifference(global, feed);
  return schema === undefined ? undefined : { state: 'schema', reason: schema };
}

// The launcher is a worker process too. Running copies do not count, because they will end.
const freeWorkersSql = `select free > 0 as apply, free > 0 and current_setting('max_sync_workers_per_subscription') <> '0' as copy
 from (select least(current_setting('max_logical_replication_workers')::int, current_setting('max_worker_processes')::int - 1) - count(*) as free
  from pg_stat_get_subscription(null) where relid is null) workers`;

/** Returns whether the global server's limits admit one more worker. */
export async function readFreeWorkers(global: Session): Promise<{ canApply: boolean; canCopy: boolean }> {
  const [{ apply, copy } = {}] = await global.query(freeWorkersSql);
  return { canApply: apply === true, canCopy: copy === true };
}

/**
 * Tests whether the global server can log in at the region: creates a subscription and rolls it back. Returns the
 * error; undefined if the login succeeds. PostgreSQL itself reads the connection string, so the password reaches
 * neither cfha nor the log.
 */
async function findLoginFailure(session: Session, name: string): Promise<string | undefined> {
  try {
    await session.query('begin');
    // The DO block below does not catch a statement timeout. PostgreSQL would log that error's context, which contains
    // the password.
    await session.query(disableStatementLoggingSql);
    await session.query("select set_config('cfha.subscription', $1, true)", [name]);
    // The context of an error inside EXECUTE contains the statement with the password, and would be logged. So the DO
    // block catches the error, and raises a new error with only the message.
    await session.query(`do $do$ begin execute (select format('create subscription cfha_feed_trial connection %L publication %I '
 'with (slot_name = none, create_slot = false, enabled = false, copy_data = false)', subconninfo, subpublications[1])
 from pg_subscription where subname = current_setting('cfha.subscription') and subdbid = (select oid from pg_database where datname = current_database()));
 exception when others then raise exception '%', sqlerrm; end $do$`);
    return undefined;
  } catch (error) {
    return describeSessionFailure(error).message;
  } finally {
    await session.query('rollback');
  }
}

const readTables = async (session: Session) =>
  parseFactsRow(await session.query(`select ${tablesSql}::text as facts`), z.array(tableFactsSchema));

async function readPublishedTables(region: Session, publication: string) {
  const rows = await region.query('select tablename::text from pg_publication_tables where pubname = $1', [
    publication,
  ]);
  return (await readTables(region)).filter(({ name }) => rows.some(({ tablename }) => tablename === name));
}

async function findFatalSchemaDifference(
  global: Session,
  { region, publication }: StoppedFeed,
): Promise<string | undefined> {
  try {
    const published = await withSession(region, (session) => readPublishedTables(session, publication));
    const found = findSchemaDifferences(published, await readTables(global)).find(({ isFatal }) => isFatal);
    return found && `${found.table}: ${found.text}`;
  } catch (error) {
    if (error instanceof OperationalError) return undefined;
    throw error;
  }
}

const logTailBytes = 262_144;

// The tail of the log may start inside a multibyte character, so the query returns the tail as base64. Without
// logging_collector the query returns no row.
const logTailSql = `select 'pg_' || s.oid as origin,
 encode(pg_read_binary_file(file, greatest((pg_stat_file(file, true)).size - ${logTailBytes}, 0), ${logTailBytes}, true), 'base64') as log
 from pg_subscription s, pg_current_logfile('stderr') file
 where file is not null and subname = $1 and subdbid = (select oid from pg_database where datname = current_database())`;

/**
 * Returns the end of the global server's log, and the name of the subscription's origin. Both are empty if the log
 * cannot be read.
 */
export async function readLogTail(global: Session, subscription: string): Promise<{ log: string; origin: string }> {
  const [{ log, origin } = {}] = await global.query(logTailSql, [subscription]);
  if (typeof log !== 'string') return { log: '', origin: '' };
  return { log: Buffer.from(log, 'base64').toString(), origin: String(origin) };
}

/** Returns the error at which the subscription is stuck; undefined if the log has none. */
export async function findLoggedConflict(global: Session, subscription: string): Promise<StopCause | undefined> {
  const { log, origin } = await readLogTail(global, subscription);
  const reason = findPendingError(log, { origin, applied: await readAppliedPosition(global, subscription) });
  return reason === undefined ? undefined : { state: 'conflict', reason };
}
