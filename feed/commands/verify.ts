// cfha feed verify and repair: compare all rows of the regions with the global database, and copy differing rows again.
import { OperationalError } from '../../lib/host/processes/exec.ts';
import { monotonicMs } from '../../lib/host/clock.ts';
import { runReportingErrors, type Terminal } from '../../lib/host/terminal.ts';
import { limits } from '../../lib/limits.ts';
import type { FeedFile } from '../file/feed-file.ts';
import type { RegionSpec } from '../file/schema.ts';
import {
  compareTable,
  comparisonSettingsSql,
  takeRepairLock,
  replaceRows,
  type ComparedFeed,
} from '../look/comparison.ts';
import { withSession } from '../look/connections.ts';
import { buildGlobalLogin, buildRegionLogin, buildSubscriptionConninfo, readFeedFacts } from '../look/feed-facts.ts';
import { readSubscriptionConninfo } from '../look/global-facts.ts';
import { listExtraRows, listPublishedTables, type PublishedTable } from '../look/published-tables.ts';
import { formatNames, type InspectedRegion } from '../rules/findings/finding.ts';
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
  planComparison,
  readComparisonFacts,
  requireWantedRows,
  type ComparisonFacts,
} from './comparison-plan.ts';
import { replaceAddress } from '../rules/region-identity.ts';
import { pauseUnlessStopped, withAttendedSession } from './waiting/attended-session.ts';
import { createCatchUpCheck } from './waiting/feed-checks.ts';

export type VerifyOptions = FeedChangeOptions & {
  /** True if differing rows are copied again. False with `plan`, which lists the rows that a repair would change. */
  readonly repair: boolean;
  /** The tables to compare. An empty list selects all tables. */
  readonly tables: readonly string[];
  /** The share of the time that the comparison spends reading, in percent. The comparison pauses for the rest of the time. */
  readonly load: number;
  /** The maximum number of rows that one run deletes in the global database. */
  readonly maxDeletions: number;
  /** True if a subscription may get the region's address from the feed file. */
  readonly moved?: boolean;
};

/**
 * The counts of one run. `busyBlocks`: ID ranges whose rows kept changing, and could not be compared. `foreignIds`: rows that were not
 * copied, because their ID lies in the range of another region.
 */
type Totals = { tables: number; differences: number; busyBlocks: number; foreignIds: number };

/** Thrown when a repair stops because it would delete more than `maxDeletions` rows. */
export class DeletionLimitError extends OperationalError {}

type ComparisonRun = {
  readonly file: FeedFile;
  readonly facts: ComparisonFacts;
  readonly options: VerifyOptions;
  readonly totals: Totals;
  /** Called with the number of rows that a repair is about to delete. Throws `DeletionLimitError` if the total exceeds the limit. */
  readonly beforeDeletion: (rows: number) => void;
  readonly io: CommandIo;
};

/**
 * Returns the exit code. 0: the rows are the same now, or --plan has listed them; 1: failed; 2: refused; 3: rows differ; 130: interrupted.
 */
export async function feedVerifyCommand(options: VerifyOptions, terminal: Terminal): Promise<number> {
  const file = openFeedFile(options, terminal);
  if (file === undefined) return 2;
  const io = { ...terminal, report: createReporter(options.json, terminal) };
  const code = await runReportingErrors(terminal, () => compareFeeds(file, options, io));
  return io.stopping() ? 130 : code;
}

/** Compares or repairs the regions of the file, and returns the exit code. Throws `OperationalError` if a server fails. */
export async function compareFeeds(file: FeedFile, options: VerifyOptions, io: CommandIo): Promise<number> {
  return withSession(buildGlobalLogin(file), async (holder) => {
    for (const { number } of options.repair ? file.spec.regions : []) await takeRepairLock(holder, number);
    const facts = await readComparisonFacts(file, options);
    const refusal = findComparisonRefusal(options.tables, facts);
    if (refusal !== undefined) {
      io.err(`cfha: ${refusal}\n`);
      return 2;
    }
    const totals: Totals = { tables: 0, differences: 0, busyBlocks: 0, foreignIds: 0 };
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
  { differences, busyBlocks, foreignIds }: Totals,
  { repair, plan }: VerifyOptions,
  differsFromFile: boolean,
): 0 | 1 | 3 {
  if (busyBlocks + foreignIds > 0) return 1;
  if (plan) return 0;
  if (repair) return differsFromFile ? 1 : 0;
  return differences > 0 || differsFromFile ? 3 : 0;
}

function formatTotals({ tables, differences, busyBlocks, foreignIds }: Totals, repair: boolean): string {
  const busy =
    busyBlocks === 0
      ? ''
      : `; ${busyBlocks} ID ranges kept changing and could not be compared: run the same command again`;
  const foreign =
    foreignIds === 0 ? '' : `; ${foreignIds} rows have an ID of another region, and were not copied: change their IDs`;
  return `${tables} tables compared, ${differences - foreignIds} rows ${repair ? 'repaired' : 'differ'}${busy}${foreign}`;
}

/** The time limit of a query that reads a whole table. */
const queryTimeoutMs = 3_600_000;

async function compareRegion(comparison: ComparisonRun, region: RegionSpec): Promise<void> {
  const { file, facts, io } = comparison;
  const candidate = facts.candidates.find(({ number }) => number === region.number);
  if (candidate === undefined || io.stopping()) return;
  const { renewsSlot } = planComparison(candidate, facts, repairsAllTables(comparison.options));
  if (comparison.options.repair && !renewsSlot) requireWantedRows(candidate, comparison.options.tables);
  const bounds = { timeoutMs: queryTimeoutMs, maxBytes: limits.feedRows.max };
  await withAttendedSession({ ...buildRegionLogin(file, region), ...bounds }, io, (source) =>
    withAttendedSession({ ...buildGlobalLogin(file), ...bounds }, io, async (global) => {
      for (const session of [source, global]) await session.query(comparisonSettingsSql);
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
  await compareTables(feed, candidate, comparison).catch(async (error: unknown) => {
    // --max-deletions stops a repair before the deletion, so the stop itself causes no difference. `endRepair` therefore restores the
    // subscription's SQL comment, in which `beginRepair` has recorded that rows may differ.
    if (error instanceof DeletionLimitError) await endRepair(feed, candidate, { record, coversAllTables: false });
    throw error;
  });
  if (!comparison.io.stopping())
    await endRepair(feed, candidate, { record, coversAllTables: repairsAllTables(comparison.options) });
}

export const repairsAllTables = ({ repair, plan, tables }: VerifyOptions): boolean =>
  (repair || plan) && tables.length === 0;

/**
 * Continues a feed with a new slot, without an initial copy. First deletes the rows that only the global database has. The region may reuse
 * the IDs of those rows, and the new rows would then conflict.
 */
async function renewSlot(feed: ComparedFeed, candidate: InspectedRegion, comparison: ComparisonRun): Promise<void> {
  const { file, facts, io } = comparison;
  const region = file.spec.regions.find(({ number }) => number === feed.number);
  if (region === undefined) return;
  const wanted = buildSubscriptionConninfo(file, region, facts.global);
  const conninfo = replaceAddress((await readSubscriptionConninfo(feed.global, candidate.name)) ?? wanted, wanted);
  // Check --max-deletions before the slot is dropped: a repair that would exceed the limit must not stop a feed that still runs.
  if (checkForMissingRows(candidate, facts)?.state !== 'lost')
    createDeletionLimitCheck(comparison.options)(countRows(await listExtraRows(feed, candidate, facts)));
  if ((await performSteps(file, [planSlotRemoval(candidate, facts.global, conninfo)], io)) !== 0) return;
  const extras = await listExtraRows(feed, candidate, facts);
  comparison.beforeDeletion(countRows(extras));
  for (const { table, filter, ids, rows } of extras) {
    await replaceRows(feed, table, { ids, filter });
    reportRows(rows, feed.number, comparison);
  }
  await performSteps(file, [planSlotCreation(candidate, facts.global, conninfo)], io);
}

const countRows = (tables: readonly { readonly ids: readonly string[] }[]): number =>
  tables.reduce((sum, { ids }) => sum + ids.length, 0);

/** Prints the rows that `renewSlot` would delete. Missing and changed rows are not printed, because finding them needs a running feed. */
async function printSlotRenewalPlan(
  feed: ComparedFeed,
  candidate: InspectedRegion,
  comparison: ComparisonRun,
): Promise<void> {
  const extras = await listExtraRows(feed, candidate, comparison.facts);
  for (const { rows } of extras) reportRows(rows, feed.number, comparison);
  comparison.totals.tables += extras.length;
  const text = `region ${feed.number}: a repair deletes these rows, creates a new slot, and then finds missing and different rows`;
  comparison.io.report('renewal', { region: feed.number }, text);
}

type DifferentRow = { readonly table: string; readonly id: string; readonly kind: string };

/** The maximum number of rows that the text output lists for one table. The JSON output lists all rows. */
const maxPrintedRows = 20;

function reportRows(rows: readonly DifferentRow[], region: number, { options, totals, io }: ComparisonRun): void {
  const { json } = options;
  for (const row of json ? rows : rows.slice(0, maxPrintedRows))
    io.report('difference', { region, ...row }, `region ${region}: ${row.table} ${row.id}: ${row.kind}`);
  if (!json && rows.length > maxPrintedRows)
    io.report('more', {}, `region ${region}: ${rows[0]?.table ?? ''}: ${rows.length - maxPrintedRows} more rows`);
  totals.differences += rows.length;
}

const reportIntervalMs = 10_000;

async function compareTables(feed: ComparedFeed, candidate: InspectedRegion, comparison: ComparisonRun): Promise<void> {
  const { facts, options, totals, io } = comparison;
  const published = await listPublishedTables(feed, candidate, facts);
  const tables = published.filter(({ table }) => options.tables.length === 0 || options.tables.includes(table.name));
  if (options.tables.length === 0) reportOmittedTables(candidate, published, io);
  let reportedAt = monotonicMs();
  for (const [index, { table, filter, unpublished }] of tables.entries()) {
    if (io.stopping()) return;
    const beganMs = monotonicMs();
    const { differences, busyBlocks, open } = await compareTable(feed, table, filter);
    await pauseUnlessStopped((monotonicMs() - beganMs) * (100 / options.load - 1), io);
    comparison.beforeDeletion(differences.filter(({ kind }) => kind === 'not in the region').length);
    reportRows(differences, feed.number, comparison);
    if (options.repair)
      totals.foreignIds += await replaceRows(feed, table, {
        ids: [...differences.map(({ id }) => id), ...open],
        filter,
        unpublished,
      });
    else totals.busyBlocks += busyBlocks;
    totals.tables += 1;
    if (monotonicMs() - reportedAt < reportIntervalMs) continue;
    reportedAt = monotonicMs();
    const text = `region ${feed.number}: ${index + 1} of ${tables.length} tables compared`;
    io.report('progress', { region: feed.number, tables: index + 1 }, text);
  }
}

function reportOmittedTables(candidate: InspectedRegion, published: readonly PublishedTable[], io: CommandIo): void {
  const left = candidate.tables
    .map(({ name }) => name)
    .filter((name) => !published.some(({ table }) => table.name === name));
  if (left.length > 0)
    io.report(
      'omitted',
      { region: candidate.number, tables: left },
      `region ${candidate.number}: not compared, because they lack a numeric column id or a global table: ${formatNames(left)}`,
    );
}
