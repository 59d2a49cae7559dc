// Restores the counters by which autovacuum chooses its tables, in all databases of a primary.
import { setTimeout as sleep } from 'node:timers/promises';
import * as z from 'zod';
import { cleanLine } from '../../host/foreign-text.ts';
import { describeSessionFailure, readSqlState } from '../client/failure.ts';
import { disableNewerTimeouts } from '../client/session-settings.ts';
import { openSession, type ConnectionTarget, type Session } from '../client/session.ts';
import { isHalted, isSameTable, type NotedTable, type SkippedTable, type TableKey } from '../attempts/note.ts';
import { notebookSettings, openNotebook, type Notebook } from '../attempts/notebook.ts';
import {
  countings,
  databaseSql,
  databasesSql,
  formatIsDueSql,
  gentleSettings,
  tenureSql,
  type Counting,
  type DueTable,
} from './statements.ts';
import { counterApplication, withYieldingSession } from './yielding-session.ts';

export type Restoration = {
  /** The pid of a process that ends whenever the server can lose its counters again. */
  readonly checkpointer: number;
  restored: number;
  /** True if a table, a database or a standby was busy, so that another pass is needed. */
  isUnfinished: boolean;
  /** What another pass would not repair. */
  readonly failures: string[];
  /** The tables that no pass tries, until someone else has counted them. */
  skipped: readonly SkippedTable[];
};

/** `limitMs`: the time limit of one table's statement. `onlyReview`: no table is counted. */
type PassOptions = { readonly limitMs?: number; readonly onlyReview?: boolean; readonly blame?: Blame | undefined };

/** Carries the table whose process has crashed the server to the next pass, which may run on another node. */
export type Blame = {
  readonly list: () => Promise<readonly TableKey[]>;
  readonly add: (table: TableKey) => void;
};

/** After a crash, the server warns each session but that of the crashed process. */
const crashShutdown = '57P02';

type Pass = z.infer<typeof tenureSchema> & {
  readonly guard: Session;
  readonly signal: AbortSignal;
  readonly notebook: Notebook;
  /** The login for the work, in any database. */
  readonly target: ConnectionTarget;
  readonly result: Restoration;
  readonly blame: Blame | undefined;
  readonly warned: Set<'guard' | 'work'>;
  isStandbyBehind: boolean;
};
/**
 * The work in one database. `after`: the OID of the last table that was tried. `isCounting`: that table's statement
 * runs.
 */
type Visit = Counting & Pick<NotedTable, 'database' | 'databaseOid'> & { after: number; isCounting: boolean };

const tenureSchema = z.object({
  major: z.number(),
  checkpointer: z.number(),
  promoted: z.number(),
  isFull: z.boolean(),
});
const databasesSchema = z.array(z.object({ oid: z.number() }));
const databaseSchema = z.object({ name: z.string(), isLocked: z.boolean() }).optional();
const tablesSchema = z.array(z.object({ oid: z.number(), name: z.string(), isAutomatic: z.boolean() }));

const endLeftoversSql = `select pg_terminate_backend(pid) from pg_stat_activity
 where application_name = $1 and usename = current_user and pid <> pg_backend_pid()`;

const quiet = { log_statement: 'none', log_min_duration_statement: '-1', client_min_messages: 'warning' };

/**
 * Tries each due table once. `superuser`: a login at the primary. Throws if the server fails, or if the signal is
 * aborted.
 */
export async function restoreCounters(
  superuser: ConnectionTarget,
  signal: AbortSignal,
  { limitMs = 1_800_000, onlyReview = false, blame }: PassOptions = {},
): Promise<Restoration> {
  const login = { ...superuser, application: counterApplication, connectMs: 10_000, timeoutMs: 30_000 };
  const warned: Pass['warned'] = new Set();
  const noteWarning = (who: 'guard' | 'work') => (state: string) => {
    if (state === crashShutdown) warned.add(who);
  };
  const guard = await openSession({
    ...login,
    onNotice: noteWarning('guard'),
    database: 'postgres',
    otherDatabase: superuser.otherDatabase ?? superuser.database,
    settings: { ...quiet, ...notebookSettings },
  });
  try {
    await guard.query(endLeftoversSql, [counterApplication]);
    const tenure = tenureSchema.parse((await guard.query(tenureSql))[0]);
    const { major, checkpointer, isFull } = tenure;
    const notebook = await openNotebook('counters', guard, signal, await blame?.list());
    const result: Restoration = { checkpointer, restored: 0, isUnfinished: isFull, failures: [], skipped: [] };
    const settings = { ...quiet, ...gentleSettings, ...disableNewerTimeouts(major) };
    const target = { ...login, otherDatabase: undefined, settings, timeoutMs: limitMs, onNotice: noteWarning('work') };
    const pass = { ...tenure, guard, signal, notebook, target, result, blame, warned, isStandbyBehind: false };
    if (!isFull) {
      await reviewSkippedTables(pass);
      if (!onlyReview) await visitDatabases(pass);
    }
    return { ...result, skipped: notebook.listSkipped() };
  } finally {
    guard.end();
  }
}

/**
 * A login would wait for the lock of its database, beyond any time limit. Undefined: the database is gone, or closed.
 */
async function findDatabase(oid: number, { guard }: Pass): Promise<z.infer<typeof databaseSchema>> {
  const found = databaseSchema.parse((await guard.query(databaseSql, [oid]))[0]);
  return found && { ...found, name: Buffer.from(found.name, 'hex').toString() };
}

/** Forgets each skipped table that is gone, or that someone else has counted. */
async function reviewSkippedTables(pass: Pass): Promise<void> {
  for (const table of pass.notebook.listSkipped()) {
    const database = await findDatabase(table.databaseOid, pass);
    if (database?.isLocked === true) continue;
    const readDue = (session: Session) =>
      session.query(formatIsDueSql(table.command === 'analyze' ? 'analyze' : 'vacuum'), [pass.promoted, table.oid]);
    try {
      const due = database && (await withYieldingSession({ ...pass.target, database: database.name }, pass, readDue));
      if (due === undefined || due.length === 0) await pass.notebook.forget(table);
    } catch (error) {
      await noteDatabaseFailure(error, table.database, pass);
    }
  }
}

const mayContinue = ({ notebook, isStandbyBehind }: Pass): boolean =>
  !isStandbyBehind && !isHalted(notebook.listSkipped());

async function visitDatabases(pass: Pass): Promise<void> {
  for (const counting of countings)
    for (const { oid } of databasesSchema.parse(await pass.guard.query(databasesSql)))
      await visitDatabase({ ...counting, databaseOid: oid, database: '', after: 0, isCounting: false }, pass);
  // A table whose statement a shutdown has interrupted may no longer be due.
  if (!pass.result.isUnfinished) await pass.notebook.end();
}

/** A session that has yielded or failed is replaced, and the work continues with the next table. */
async function visitDatabase(visit: Visit, pass: Pass): Promise<void> {
  for (let before = -1; visit.after > before && mayContinue(pass);) {
    pass.signal.throwIfAborted();
    const database = await findDatabase(visit.databaseOid, pass);
    pass.result.isUnfinished ||= database?.isLocked === true;
    if (database?.isLocked !== false) return;
    [before, visit.database, visit.isCounting] = [visit.after, database.name, false];
    try {
      const target = { ...pass.target, database: database.name };
      return await withYieldingSession(target, pass, (session) => countDueTables(session, visit, pass));
    } catch (error) {
      await noteFailure(error, visit, pass);
    }
  }
}

async function countDueTables(session: Session, visit: Visit, pass: Pass): Promise<void> {
  const list = async () => tablesSchema.parse(await session.query(visit.listSql, [pass.promoted, visit.after]));
  for (let tables = await list(); tables.length > 0; tables = await list())
    for (const table of tables) {
      // PostgreSQL's own delay never applies to a small table.
      await sleep(10, undefined, { signal: pass.signal });
      visit.after = table.oid;
      await countTable(table, { session, visit }, pass);
      if (pass.isStandbyBehind) return;
    }
}

async function countTable(
  table: DueTable,
  { session, visit }: { session: Session; visit: Visit },
  pass: Pass,
): Promise<void> {
  const { notebook, result } = pass;
  const { databaseOid, database, command } = visit;
  const noted = { databaseOid, database, oid: table.oid, name: table.name, command };
  if (notebook.listSkipped().some((one) => isSameTable(noted, one))) return;
  if (await notebook.begin(noted)) {
    visit.isCounting = true;
    await session.query(visit.formatSql(table, pass.major));
    visit.isCounting = false;
    result.restored += 1;
  } else [pass.isStandbyBehind, result.isUnfinished] = [true, true];
  await notebook.end();
}

/** The table was locked, or the session was ended for a client's sake: lock_not_available and admin_shutdown. */
const hasYielded = (error: unknown): boolean => ['55P03', '57P01'].includes(readSqlState(error) ?? '');

/** Throws if the server has ended. The note then keeps the table under way, and the next pass judges it. */
async function noteFailure(
  error: unknown,
  { isCounting, database, databaseOid, after: oid }: Visit,
  pass: Pass,
): Promise<void> {
  if (!isCounting) return noteDatabaseFailure(error, database, pass);
  // A crashed backend closes its connection before the postmaster ends the other sessions.
  if (readSqlState(error) === undefined) await sleep(1000);
  if (pass.warned.has('guard') && !pass.warned.has('work')) pass.blame?.add({ databaseOid, oid });
  const isHarmless = hasYielded(error);
  await pass.notebook.end(isHarmless ? undefined : describeSessionFailure(error).message.slice(0, 200));
  pass.result.isUnfinished ||= isHarmless;
}

async function noteDatabaseFailure(error: unknown, database: string, { guard, result }: Pass): Promise<void> {
  await guard.query('select'); // No work continues without its guard.
  const { kind, message } = describeSessionFailure(error);
  if (readSqlState(error) === undefined || ['hung', 'full', 'starting'].includes(kind)) result.isUnfinished = true;
  else result.failures.push(cleanLine(`${database}: ${message}`));
}
