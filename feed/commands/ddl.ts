// cfha feed apply-ddl: runs DDL in each region, then in the global database. A region commits the DDL only after the
// global database has received all rows with the old table definition. Once the DDL has run in the global database,
// rows with the old definition could not be applied there. Rows with the new definition wait in the region's WAL until
// the global database has that definition too.
import { readExactFile } from '../../lib/host/files/transfer.ts';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import type { Terminal } from '../../lib/host/terminal.ts';
import type { Session } from '../../lib/postgres/client/session.ts';
import { getSubscriptionName, type FeedFile } from '../file/feed-file.ts';
import type { RegionSpec } from '../file/schema.ts';
import { waitForFeedCatchUp } from '../look/comparison.ts';
import { withSession, type Login } from '../look/connections.ts';
import { buildGlobalLogin, buildRegionLogin } from '../look/feed-facts.ts';
import { readStreamFacts } from '../look/stream-facts.ts';
import { computePublishedStatus, type StreamFacts } from '../rules/stream.ts';
import { openFeedFile, changeFeed, type CommandIo, type FeedChangeOptions } from './feed-command.ts';
import { timeOfDayMs } from '../../lib/host/clock.ts';
import { readGlobalFacts } from '../look/global-facts.ts';
import { formatFeedCommentSql } from '../rules/continuity.ts';
import { withAttendedSession, type WaitIo } from './waiting/attended-session.ts';
import { createCatchUpCheck } from './waiting/feed-checks.ts';
import { formatSequencePlacementSql, noteSequencesSql } from '../rules/rows/sequences.ts';

type DdlOptions = Omit<FeedChangeOptions, 'regions'> & {
  /** The path of the file with the statements. */
  readonly sql: string;
  /** The numbers of the regions in which an earlier run of the command has already executed the statements. */
  readonly done: readonly number[];
};

/**
 * Returns the exit code. 0: all databases are changed; 1: failed; 2: refused, nothing was changed; 130: interrupted.
 */
export async function feedApplyDdlCommand(options: DdlOptions, terminal: Terminal): Promise<number> {
  if (openFeedFile({ ...options, regions: options.done }, terminal) === undefined) return 2;
  const read = readStatements(options.sql);
  return changeFeed({ ...options, regions: [] }, terminal, async (file, io) => {
    if ('problem' in read) return { refused: `${options.sql} ${read.problem}` };
    const streams = (await readStreamFacts(file)).filter(({ region }) => !options.done.includes(region));
    const halted = streams.map(computePublishedStatus).find(({ state }) => state !== 'streaming');
    if (halted !== undefined)
      return { refused: `the feed of region ${halted.region} is in the state ${halted.state}: see cfha feed status` };
    const places = [...streams.map(({ region }) => `region ${region}`), 'the global database'];
    // The trial locks tables, so it is a step, and no part of the planning.
    const run = async (): Promise<number> => {
      const rejection = await tryInGlobalDatabase(file, read.text, io);
      if (rejection === undefined)
        return applyDdlToAllDatabases({ file, sql: read.text, streams }, [...options.done], io);
      io.err(`cfha: ${options.sql}: ${rejection}. Nothing was changed\n`);
      return 2;
    };
    const trial = `try ${options.sql} in the global database, and roll it back`;
    return { plan: [trial, ...places.map((place) => `execute ${options.sql} in ${place}`)], run };
  });
}

/** TRUNCATE counts wherever it is, because a quoted text can be executed too. */
function readStatements(path: string): { text: string } | { problem: string } {
  const read = readExactFile(path);
  if ('problem' in read) return read;
  if (read.text.trim() === '') return { problem: 'is empty' };
  const line = read.text.split('\n').findIndex((text) => /\btruncate\b/i.test(text)) + 1;
  if (line === 0) return read;
  return {
    problem: `contains TRUNCATE in line ${line}. Delete the rows in the regions instead; in a comment, use another word`,
  };
}

type DdlChange = { readonly file: FeedFile; readonly sql: string; readonly streams: readonly StreamFacts[] };

async function applyDdlToAllDatabases(
  change: DdlChange,
  done: number[],
  { report, err, stopping }: CommandIo,
): Promise<0 | 130> {
  const { file, sql } = change;
  let isFinished = false;
  try {
    for (const region of file.spec.regions.filter(({ number }) => !done.includes(number))) {
      if (stopping()) return 130;
      await applyDdlToRegion(change, region, { err, stopping });
      done.push(region.number);
      report('changed', { on: 'region', region: region.number }, `region ${region.number} is changed`);
    }
    await executeStatements(buildGlobalLogin(file), { sql, err }, async (session) => {
      await session.query(formatSequencePlacementSql(undefined));
      if (mayComputeColumnValues(sql)) await markFeedsIncomplete(session, file);
      await session.query('commit');
    });
    if (mayComputeColumnValues(sql))
      err('USING or DEFAULT may have produced different values in the global database. Run cfha feed repair\n');
    isFinished = true;
    report('changed', { on: 'global' }, 'the global database is changed; a new table needs cfha feed add-table');
    return 0;
  } finally {
    if (!isFinished && done.length > 0)
      err(`cfha: the global database is not changed yet. Repeat the command with --done ${done.join(' ')}\n`);
  }
}

/**
 * Whether the DDL may compute column values (USING, DEFAULT). Each database computes such values itself, so the results
 * may differ. Also, a region may replicate rows that already have the new values, and the DDL in the global database
 * then converts these rows again.
 */
const mayComputeColumnValues = (sql: string): boolean => /\b(using|default)\b/i.test(sql);

/**
 * Records in each subscription's SQL comment that rows may differ. `cfha feed status` then reports `incomplete` until a
 * full repair.
 */
async function markFeedsIncomplete(global: Session, { spec }: FeedFile): Promise<void> {
  const cause = `apply-ddl at ${new Date(timeOfDayMs()).toISOString()}`;
  for (const { name, record } of (await readGlobalFacts(global)).subscriptions)
    if (record !== undefined && spec.regions.map(getSubscriptionName).includes(name))
      await global.query(formatFeedCommentSql(name, { ...record, isCompared: false, cause }));
}

/**
 * How long a region waits for the global database to catch up, in ms, while holding the locks on the altered tables.
 */
const maxWaitWithLocksMs = 15_000;

/**
 * Runs the DDL in a region, and commits only after the global database has received all earlier changes. The first wait
 * for the feed holds no locks, and shortens the second wait.
 */
async function applyDdlToRegion({ file, sql, streams }: DdlChange, region: RegionSpec, io: WaitIo): Promise<void> {
  const login = buildRegionLogin(file, region);
  const slot = streams.find((one) => one.region === region.number)?.subscriber?.slot ?? '';
  await withSession(login, async (observer) => {
    const feed = { region: observer, slot, number: region.number };
    await waitForFeedCatchUp({ ...feed, whileWaiting: createCatchUpCheck(file, region.number, io) });
    await executeStatements(login, { sql, err: io.err }, async (session) => {
      await session.query(formatSequencePlacementSql(region.number));
      await waitForFeedCatchUp(feed, maxWaitWithLocksMs);
      await session.query('commit');
    });
  });
}

/**
 * Tries the statements in the global database, and rolls them back. Returns the error; undefined if the statements
 * succeed.
 */
async function tryInGlobalDatabase(file: FeedFile, sql: string, { err }: WaitIo): Promise<string | undefined> {
  try {
    await executeStatements(buildGlobalLogin(file), { sql, err }, async (session) => {
      const [row] = await session.query(hasChangedRowsSql);
      if (row?.['changed'] === true)
        throw new OperationalError(
          'the statements change rows, which the feed would change a second time. Run such statements only in the regions',
        );
      await session.query('rollback');
    });
    return undefined;
  } catch (error) {
    if (error instanceof OperationalError) return error.message;
    throw error;
  }
}

// Selects whether this transaction has changed rows of a subscribed table. A table rewrite by ALTER TABLE does not
// count: PostgreSQL counts those rows for a temporary table with another OID.
const hasChangedRowsSql = `select exists (select from pg_stat_xact_user_tables
 where n_tup_ins + n_tup_upd + n_tup_del > 0 and relid in (select srrelid from pg_subscription_rel)) as changed`;

// A superuser switches to the role that owns the database, so that new tables belong to the application.
// EXECUTE raises an error if the statements contain COMMIT, so they cannot end the transaction.
const executeDdlSql = `do $do$ declare statements text := current_setting('cfha.ddl'); begin
 perform set_config('role', pg_get_userbyid(datdba), true) from pg_database where datname = current_database() and current_setting('is_superuser') = 'on';
 set local lock_timeout = '10s';
 set local search_path = public;
 execute statements;
 set local search_path = '';
 reset role;
end $do$`;

/**
 * Executes the statements in one transaction. The callback `end` must commit or roll back. A request to stop does not
 * close the session, because --done needs the outcome of the commit.
 */
function executeStatements(
  login: Login,
  { sql, err }: Pick<DdlChange & WaitIo, 'sql' | 'err'>,
  end: (session: Session) => Promise<unknown>,
): Promise<unknown> {
  return withAttendedSession({ ...login, timeoutMs: 3_600_000 }, { err, stopping: () => false }, async (session) => {
    await session.query('begin');
    await session.query("select from set_config('cfha.ddl', $1, true)", [sql]);
    await session.query(noteSequencesSql);
    await session.query(executeDdlSql);
    return end(session);
  });
}
