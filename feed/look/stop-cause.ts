// Finds why the global server applies no changes of a region: the login fails, a table definition differs, or a change causes an error.
import * as z from 'zod';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import { describeSessionFailure } from '../../lib/postgres/client/failure.ts';
import type { Session } from '../../lib/postgres/client/session.ts';
import { disableStatementLoggingSql } from '../../lib/postgres/sql/secret-statements.ts';
import { findPendingError } from '../rules/apply-error.ts';
import { findSchemaDifferences } from '../rules/schema-differences.ts';
import type { StopCause } from '../rules/stream.ts';
import { withSession, type Login } from './connections.ts';
import { readAppliedPosition } from './next-transaction.ts';
import { parseFactsRow, tableFactsSchema, tablesSql } from './table-facts.ts';

type StoppedFeed = { readonly subscription: string; readonly publication: string; readonly region: Login };

/** Returns why a feed is stopped; undefined if no cause is found. `global`: a superuser's session in the global database. */
export async function findStopCause(global: Session, feed: StoppedFeed): Promise<StopCause | undefined> {
  const login = await findLoginFailure(global, feed.subscription);
  if (login !== undefined) return { state: 'stopped', reason: login };
  const schema = await findFatalSchemaDifference(global, feed);
  if (schema !== undefined) return { state: 'schema', reason: schema };
  const error = await readPendingError(global, feed.subscription);
  return error === undefined ? undefined : { state: 'conflict', reason: error };
}

/**
 * Tests whether the global server can log in at the region: creates a subscription and rolls it back. Returns the error; undefined if the
 * login succeeds. PostgreSQL itself reads the connection string, so the password reaches neither cfha nor the log.
 */
async function findLoginFailure(session: Session, name: string): Promise<string | undefined> {
  try {
    await session.query('begin');
    // The DO block below does not catch a statement timeout. PostgreSQL would log that error's context, which contains the password.
    await session.query(disableStatementLoggingSql);
    await session.query("select set_config('cfha.subscription', $1, true)", [name]);
    // The context of an error inside EXECUTE contains the statement with the password, and would be logged. So the DO block catches the
    // error, and raises a new error with only the message.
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

// The tail of the log may start inside a multibyte character, so the query returns the tail as base64. Without logging_collector the query
// returns no row.
const logTailSql = `select 'pg_' || s.oid as origin,
 encode(pg_read_binary_file(file, greatest((pg_stat_file(file, true)).size - ${logTailBytes}, 0), ${logTailBytes}, true), 'base64') as log
 from pg_subscription s, pg_current_logfile('stderr') file
 where file is not null and subname = $1 and subdbid = (select oid from pg_database where datname = current_database())`;

/** Returns the error at which the subscription is stuck, from the end of the global server's log; undefined if the log has none. */
async function readPendingError(global: Session, subscription: string): Promise<string | undefined> {
  const [{ log, origin } = {}] = await global.query(logTailSql, [subscription]);
  if (typeof log !== 'string') return undefined;
  const applied = await readAppliedPosition(global, subscription);
  return findPendingError(Buffer.from(log, 'base64').toString(), { origin: String(origin), applied });
}
