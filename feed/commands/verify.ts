// cfha feed verify and repair: compare all rows of the regions with the global database, and copy differing rows again.
import { OperationalError } from '../../lib/host/processes/exec.ts';
import { monotonicMs } from '../../lib/host/clock.ts';
import { runReportingErrors, type Terminal } from '../../lib/host/terminal.ts';
import { limits } from '../../lib/limits.ts';
import type { FeedFile } from '../file/feed-file.ts';
import type { RegionSpec } from '../file/schema.ts';
import { comparisonSettingsSql, takeRepairLock, type ComparedFeed } from '../look/comparison.ts';
import { withSession } from '../look/connections.ts';
import { buildGlobalLogin, buildRegionLogin, buildSubscriptionConninfo, readFeedFacts } from '../look/feed-facts.ts';
import { readSubscriptionConninfo } from '../look/global-facts.ts';
import { findExtraRows } from '../look/rows/differences.ts';
import { listPublishedTables } from '../look/rows/published-tables.ts';
import type { InspectedRegion } from '../rules/findings/finding.ts';
import { getSlotName, planSlotCreation, planSlotRemoval } from '../rules/steps/slot-renewal.ts';
import {
  openFeedFile,
  performSteps,
  reportSetupDifferences,
  type CommandIo,
  type FeedChangeOptions,
} from './feed-command.ts';
import { beginRepair, endRepair } from './repair-record.ts';
import { createReporter } from '../../lib/command/plan.ts';
import {
  checkForMissingRows,
  findComparisonRefusal,
  hinderUnwantedTables,
  planComparison,
  readComparisonFacts,
  selectTables,
  type ComparisonFacts,
} from './comparison-plan.ts';
import { replaceAddress } from '../rules/region-identity.ts';
import { pauseUnlessStopped, withAttendedSession } from './waiting/attended-session.ts';
import { createCatchUpCheck } from './waiting/feed-checks.ts';
import { createBatchTableSql } from './rows/batches.ts';
import { replaceRows } from './rows/replacement.ts';
import { runTable, surveyTable, type Survey, type TableRun, type Totals } from './rows/table-run.ts';

export type VerifyOptions = FeedChangeOptions & {
  /** True if differing rows are copied again. False with `plan`, which lists the rows that a repair would change. */
  readonly repair: boolean;
  /** The tables to compare. An empty list selects all tables. */
  readonly tables: readonly string[];
  /**
   * The share of the time that the comparison spends reading, in percent. The comparison pauses for the rest of the
   * time.
   */
  readonly load: number;
  /** The maximum number of rows that one run deletes in the global database. */
  readonly maxDeletions: number;
  /** True if a subscription may get the region's address from the feed file. */
  readonly moved?: boolean;
};

/** Thrown when a repair stops because it would delete more than `maxDeletions` rows. */
export class DeletionLimitError extends OperationalError {}

type ComparisonRun = Omit<TableRun, 'feed' | 'options'> & {
  readonly file: FeedFile;
  readonly facts: ComparisonFacts;
  readonly options: VerifyOptions;
};

/**
 * Returns the exit code. 0: the rows are the same now, or --plan has listed them; 1: failed; 2: refused; 3: rows
 * differ; 130: interrupted.
 */
export async function feedVerifyCommand(options: VerifyOptions, terminal: Terminal): Promise<number> {
  const file = openFeedFile(options, terminal);
  if (file === undefined) return 2;
  const io = { ...terminal, report: createReporter(options.json, terminal) };
  const code = await runReportingErrors(terminal, () => compareFeeds(file, options, io));
  return io.stopping() ? 130 : code;
}

/**
 * Compares or repairs the regions of the file, and returns the exit code. Throws `OperationalError` if a server fails.
 */
export async function compareFeeds(file: FeedFile, options: VerifyOptions, io: CommandIo): Promise<number> {
  return withSession(buildGlobalLogin(file), async (holder) => {
    for (const { number } of options.repair ? file.spec.regions : []) await takeRepairLock(holder, number);
    const facts = await readComparisonFacts(file, options);
    const refusal = findComparisonRefusal(options.tables, facts);
    if (refusal !== undefined) {
      io.err(`cfha: ${refusal}\n`);
      return 2;
    }
    const totals: Totals = { tables: 0, differences: 0, busyBlocks: 0, foreignIds: 0, omittedTables: 0 };
    const comparison = { file, facts, options, totals, io, beforeDeletion: createDeletionLimitCheck(options) };
    for (const region of file.spec.regions) await compareRegion(comparison, region);
    // A new subscription has all published tables.
    const { candidates } = options.repair ? await readFeedFacts(file, []) : facts;
    const differsFromFile = reportSetupDifferences(candidates, options.tables, io.report);
    io.report('done', totals, formatTotals(totals, options.repair));
    return io.stopping() ? 130 : selectExitCode(totals, options, differsFromFile);
  });
}

function createDeletionLimitCheck({ repair, maxDeletions }: VerifyOptions): ComparisonRun['beforeDeletion'] {
  let rows = 0;
  return (more) => {
    rows += more;
    if (repair && rows > maxDeletions)
      throw new DeletionLimitError(
        `the repair would delete ${rows} rows of the global database, and has stopped. List them: cfha feed repair --plan --json. If these rows should be deleted, repeat the repair with a higher --max-deletions`,
      );
  };
}

function selectExitCode(
  { differences, busyBlocks, foreignIds, omittedTables }: Totals,
  { repair, plan }: VerifyOptions,
  differsFromFile: boolean,
): 0 | 1 | 3 {
  if (busyBlocks + foreignIds + omittedTables > 0) return 1;
  if (plan) return 0;
  if (repair) return differsFromFile ? 1 : 0;
  return differences > 0 || differsFromFile ? 3 : 0;
}

function formatTotals({ tables, differences, busyBlocks, foreignIds, omittedTables }: Totals, repair: boolean): string {
  const busy =
    busyBlocks === 0
      ? ''
      : `; ${busyBlocks} groups of rows kept changing and could not be compared: run the same command again`;
  const foreign =
    foreignIds === 0
      ? ''
      : `; ${foreignIds} rows have an ID of another region or do not meet region_rows, and were not copied: change these rows`;
  const omitted = omittedTables === 0 ? '' : `; ${omittedTables} tables may still differ`;
  return `${tables} tables compared, ${differences - foreignIds} rows ${repair ? 'repaired' : 'differ'}${busy}${foreign}${omitted}`;
}

/** The time limit of a query that reads a whole table. */
const queryTimeoutMs = 3_600_000;

async function compareRegion(comparison: ComparisonRun, region: RegionSpec): Promise<void> {
  const { file, facts, io } = comparison;
  const candidate = facts.candidates.find(({ number }) => number === region.number);
  if (candidate === undefined || io.stopping()) return;
  const { renewsSlot } = planComparison(candidate, facts, repairsAllTables(comparison.options));
  const bounds = { timeoutMs: queryTimeoutMs, maxBytes: limits.feedRows.max };
  await withAttendedSession({ ...buildRegionLogin(file, region), ...bounds }, io, (source) =>
    withAttendedSession({ ...buildGlobalLogin(file), ...bounds }, io, async (global) => {
      for (const session of [source, global]) await session.query(comparisonSettingsSql);
      if (comparison.options.repair) await global.query(createBatchTableSql);
      const whileWaiting = createCatchUpCheck(file, region.number, io);
      const feed = {
        region: source,
        global,
        slot: getSlotName(candidate, facts.global),
        number: region.number,
        whileWaiting,
      };
      if (renewsSlot && comparison.options.plan) return printSlotRenewalPlan(feed, candidate, comparison);
      if (renewsSlot) await renewSlot(feed, candidate, comparison);
      await (comparison.options.repair ? repairTables : compareTables)(feed, candidate, comparison);
    }),
  );
}

async function repairTables(feed: ComparedFeed, candidate: InspectedRegion, comparison: ComparisonRun): Promise<void> {
  const record = await beginRepair(feed, candidate);
  const unrepaired = await compareTables(feed, candidate, comparison).catch(async (error: unknown) => {
    // --max-deletions stops a repair before the deletion, so the stop itself causes no difference. `endRepair`
    // therefore restores the subscription's SQL comment, in which `beginRepair` has recorded that rows may differ.
    if (error instanceof DeletionLimitError) await endRepair(feed, candidate, { record, coversAllTables: false });
    throw error;
  });
  if (!comparison.io.stopping())
    await endRepair(feed, candidate, { record, unrepaired, coversAllTables: repairsAllTables(comparison.options) });
}

export const repairsAllTables = ({ repair, plan, tables }: VerifyOptions): boolean =>
  (repair || plan) && tables.length === 0;

/**
 * Continues a feed with a new slot, without an initial copy. First deletes the rows that only the global database has.
 * The region may reuse the IDs of those rows, and the new rows would then conflict.
 */
async function renewSlot(feed: ComparedFeed, candidate: InspectedRegion, comparison: ComparisonRun): Promise<void> {
  const { file, facts, io } = comparison;
  const region = file.spec.regions.find(({ number }) => number === feed.number);
  if (region === undefined) return;
  const wanted = buildSubscriptionConninfo(file, region, facts.global);
  const conninfo = replaceAddress((await readSubscriptionConninfo(feed.global, candidate.name)) ?? wanted, wanted);
  // Check --max-deletions before the slot is dropped: a repair that would exceed the limit must not stop a feed that
  // still runs.
  if (checkForMissingRows(candidate, facts)?.state !== 'lost')
    createDeletionLimitCheck(comparison.options)(
      countDeletions(await surveyExtraRows({ ...comparison, feed }, candidate, { isQuiet: true })),
    );
  if ((await performSteps(file, [planSlotRemoval(candidate, facts.global, conninfo)], io)) !== 0) return;
  const extras = await surveyExtraRows({ ...comparison, feed }, candidate, { isQuiet: false });
  comparison.beforeDeletion(countDeletions(extras));
  for (const survey of extras) {
    const rejection = await replaceRows(feed, survey, io.stopping);
    if (rejection !== undefined) throw new OperationalError(`global: ${survey.pair.name}: ${rejection}`);
  }
  await performSteps(file, [planSlotCreation(candidate, facts.global, conninfo)], io);
}

async function surveyExtraRows(
  run: ComparisonRun & TableRun,
  candidate: InspectedRegion,
  { isQuiet }: Readonly<{ isQuiet: boolean }>,
): Promise<readonly Survey[]> {
  const surveys: Survey[] = [];
  for (const table of await listPublishedTables(run.feed, candidate, run.facts.global))
    if (!('obstacle' in table)) surveys.push(await surveyTable(run, table, { find: findExtraRows, isQuiet }));
  return surveys;
}

const countDeletions = (surveys: readonly Survey[]): number =>
  surveys.reduce((sum, { deletions }) => sum + deletions, 0);

/**
 * Prints the rows that `renewSlot` would delete. Missing and changed rows are not printed, because finding them needs a
 * running feed.
 */
async function printSlotRenewalPlan(
  feed: ComparedFeed,
  candidate: InspectedRegion,
  comparison: ComparisonRun,
): Promise<void> {
  const extras = await surveyExtraRows({ ...comparison, feed }, candidate, { isQuiet: false });
  comparison.totals.tables += extras.length;
  const text = `region ${feed.number}: a repair deletes these rows, creates a new slot, and then finds missing and different rows`;
  comparison.io.report('renewal', { region: feed.number }, text);
}

const reportIntervalMs = 10_000;

/** Returns the tables that could not be compared, or in which a repair has left a difference. */
async function compareTables(
  feed: ComparedFeed,
  candidate: InspectedRegion,
  comparison: ComparisonRun,
): Promise<readonly string[]> {
  const { facts, options, io } = comparison;
  const chosen = { ...candidate, tables: selectTables(candidate, options.tables) };
  const published = await listPublishedTables(feed, chosen, facts.global);
  const tables = options.repair || options.plan ? hinderUnwantedTables(candidate, published) : published;
  const left: string[] = [];
  let reportedAt = monotonicMs();
  for (const [index, table] of tables.entries()) {
    if (io.stopping()) break;
    const beganMs = monotonicMs();
    if (!(await runTable({ ...comparison, feed }, table))) left.push(table.name);
    await pauseUnlessStopped((monotonicMs() - beganMs) * (100 / options.load - 1), io);
    if (monotonicMs() - reportedAt < reportIntervalMs) continue;
    reportedAt = monotonicMs();
    const text = `region ${feed.number}: ${index + 1} of ${tables.length} tables compared`;
    io.report('progress', { region: feed.number, tables: index + 1 }, text);
  }
  return left;
}
