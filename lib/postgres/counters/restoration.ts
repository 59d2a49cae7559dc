// Restores the counters by which autovacuum chooses its tables, in all databases of a primary.
import { setTimeout as sleep } from 'node:timers/promises';
import * as z from 'zod';
import { cleanLine } from '../../host/foreign-text.ts';
import { describeSessionFailure, readSqlState } from '../client/failure.ts';
import { readText } from '../client/row.ts';
import { disableNewerTimeouts } from '../client/session-settings.ts';
import { openSession, type ConnectionTarget, type Session } from '../client/session.ts';
import { countings, databasesSql, gentleSettings, tenureSql, type Counting, type DueTable } from './statements.ts';
import { counterApplication, withYieldingSession } from './yielding-session.ts';

export type Restoration = {
  /** The pid of a process that ends whenever the server can lose its counters again. */
  readonly checkpointer: number;
  restored: number;
  /** True if a table or a database was busy, so that another pass is needed. */
  isUnfinished: boolean;
  /** What another pass would not repair. */
  readonly failures: string[];
};

type Pass = {
  readonly guard: Session;
  readonly signal: AbortSignal;
  readonly promoted: number;
  readonly result: Restoration;
};
/** The work in one database. `after`: the OID of the last table that was tried. */
type Visit = Pass & Counting & { readonly database: string; after: number };

const tenureSchema = z.object({
  major: z.number(),
  checkpointer: z.number(),
  promoted: z.number(),
  isFull: z.boolean(),
});
const tablesSchema = z.array(z.object({ oid: z.number(), name: z.string(), isAutomatic: z.boolean() }));

const endLeftoversSql = `select pg_terminate_backend(pid) from pg_stat_activity
 where application_name = $1 and usename = current_user and pid <> pg_backend_pid()`;

/** Tries each due table once. `superuser`: a login at the primary. Throws if the server fails, or if the signal is aborted. */
export async function restoreCounters(superuser: ConnectionTarget, signal: AbortSignal): Promise<Restoration> {
  const quiet = { log_statement: 'none', log_min_duration_statement: '-1' };
  const target = {
    ...superuser,
    application: counterApplication,
    connectMs: 10_000,
    timeoutMs: 30_000,
    settings: quiet,
  };
  const guard = await openSession(target);
  try {
    await guard.query(endLeftoversSql, [counterApplication]);
    const { major, checkpointer, promoted, isFull } = tenureSchema.parse((await guard.query(tenureSql))[0]);
    const result: Restoration = { checkpointer, restored: 0, isUnfinished: isFull, failures: [] };
    if (isFull) return result;
    const settings = { ...quiet, ...gentleSettings, ...disableNewerTimeouts(major) };
    for (const counting of countings)
      for (const row of await guard.query(databasesSql)) {
        const database = Buffer.from(readText(row, 'name'), 'hex').toString();
        const there = { ...target, database, otherDatabase: undefined, settings, timeoutMs: counting.limitMs };
        await visitDatabase(there, { ...counting, guard, signal, promoted, result, database, after: 0 });
      }
    return result;
  } finally {
    guard.end();
  }
}

/** A session that has yielded is replaced, and the work continues with the next table. */
async function visitDatabase(target: ConnectionTarget, visit: Visit): Promise<void> {
  for (let before = -1; visit.after > before;) {
    visit.signal.throwIfAborted();
    before = visit.after;
    try {
      return await withYieldingSession(target, visit, (session) => countDueTables(session, visit));
    } catch (error) {
      await visit.guard.query('select'); // No work continues without its guard.
      if (readSqlState(error) === undefined) visit.result.isUnfinished = true;
      else noteFailure(error, visit.database, visit.result);
    }
  }
}

async function countDueTables(session: Session, visit: Visit): Promise<void> {
  const list = async () => tablesSchema.parse(await session.query(visit.listSql, [visit.promoted, visit.after]));
  for (let tables = await list(); tables.length > 0; tables = await list())
    for (const table of tables) {
      // PostgreSQL's own delay never applies to a small table.
      await sleep(10, undefined, { signal: visit.signal });
      visit.after = table.oid;
      await countTable(table, session, visit);
    }
}

async function countTable(table: DueTable, session: Session, { formatSql, database, result }: Visit): Promise<void> {
  try {
    await session.query(formatSql(table));
    result.restored += 1;
  } catch (error) {
    if (readSqlState(error) === undefined) throw error;
    noteFailure(error, `${table.name} in ${database}`, result);
    await session.query('rollback');
  }
}

function noteFailure(error: unknown, place: string, result: Restoration): void {
  const { kind, message } = describeSessionFailure(error);
  if (['hung', 'full', 'starting'].includes(kind)) result.isUnfinished = true;
  else result.failures.push(cleanLine(`${place}: ${message}`));
}
