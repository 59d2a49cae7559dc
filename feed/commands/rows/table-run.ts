// Verifies or repairs one table, and reports its differing rows.
import { revealHiddenCharacters } from '../../../lib/host/files/saved-text.ts';
import type { ComparedFeed } from '../../look/comparison.ts';
import { compareTable, type ComparedBatch } from '../../look/rows/differences.ts';
import type { PublishedTable } from '../../look/rows/published-tables.ts';
import type { Difference } from '../../rules/rows/comparison.ts';
import type { TablePair } from '../../rules/rows/table-pair.ts';
import type { CommandIo } from '../feed-command.ts';
import { storeBatches } from './batches.ts';
import { replaceRows } from './replacement.ts';

/**
 * The counts of one run. `busyBlocks`: groups of rows that kept changing, and could not be compared. `foreignIds`: rows
 * that were not copied, because they are not the region's. `omittedTables`: tables that could not be compared or
 * repaired.
 */
export type Totals = {
  tables: number;
  differences: number;
  busyBlocks: number;
  foreignIds: number;
  omittedTables: number;
};

export type TableRun = Readonly<{
  feed: ComparedFeed;
  options: Readonly<{ json: boolean; repair: boolean }>;
  totals: Totals;
  /** Called with the number of rows that a repair is about to delete. Throws if the total exceeds the limit. */
  beforeDeletion: (rows: number) => void;
  io: CommandIo;
}>;

/** The result of one reading of a table. `batches`: the rows to replace; empty unless the run repairs. */
export type Survey = {
  pair: TablePair;
  batches: number[];
  differences: number;
  foreign: number;
  deletions: number;
  busy: number;
};

/** `isQuiet`: the rows are neither printed nor added to the totals. */
type SurveyMethod = Readonly<{ find: typeof compareTable; isQuiet: boolean }>;

/** The maximum number of rows that the text output lists for one table. The JSON output lists all rows. */
const maxPrintedRows = 20;

export async function surveyTable(run: TableRun, pair: TablePair, { find, isQuiet }: SurveyMethod): Promise<Survey> {
  const { feed, options, io } = run;
  const survey: Survey = { pair, batches: [], differences: 0, foreign: 0, deletions: 0, busy: 0 };
  for await (const batch of find(feed, pair)) {
    if (!isQuiet) reportRows(run, survey, batch.differences);
    countBatch(survey, batch);
    if (options.repair) survey.batches.push(...(await storeBatches(feed.global, pair, listReplacedRows(pair, batch))));
    if (io.stopping()) break;
  }
  if (!isQuiet && !options.json && survey.differences > maxPrintedRows)
    io.report('more', {}, `region ${feed.number}: ${pair.name}: ${survey.differences - maxPrintedRows} more rows`);
  return survey;
}

function reportRows({ feed, options, totals, io }: TableRun, survey: Survey, rows: readonly Difference[]): void {
  const region = feed.number;
  const table = survey.pair.name;
  const room = options.json ? rows.length : Math.max(maxPrintedRows - survey.differences, 0);
  for (const { label: id, kind } of rows.slice(0, room))
    io.report(
      'difference',
      { region, table, id, kind },
      `region ${region}: ${table} ${revealHiddenCharacters(id)}: ${kind}`,
    );
  totals.differences += rows.length;
}

function countBatch(survey: Survey, { differences, open, isSettled }: ComparedBatch): void {
  survey.differences += differences.length;
  survey.foreign += differences.filter(({ isOwn }) => !isOwn).length;
  survey.deletions += differences.reduce((sum, { surplus }) => sum + surplus, 0);
  if (!isSettled || open.some((row) => !isCopiedUnseen(survey.pair, row))) survey.busy += 1;
}

/**
 * A repair copies a row that keeps changing, unless the table has no key: a pending INSERT would then add the row a
 * second time.
 */
const isCopiedUnseen = ({ key }: TablePair, { isOwn }: Difference): boolean => isOwn && key.length > 0;

function listReplacedRows(pair: TablePair, { differences, open }: ComparedBatch): readonly Difference[] {
  return [...differences.filter(({ isOwn }) => isOwn), ...open.filter((row) => isCopiedUnseen(pair, row))];
}

/** Returns false if the table could not be compared, or if a repair has left a difference. */
export async function runTable(run: TableRun, table: PublishedTable): Promise<boolean> {
  const { feed, options, totals } = run;
  if ('obstacle' in table) {
    const isEqual = table.whole !== undefined && (await areEqual(feed, table.whole));
    return concludeTable(run, table.name, isEqual ? undefined : table.obstacle);
  }
  const survey = await surveyTable(run, table, { find: compareTable, isQuiet: false });
  if (!options.repair) {
    totals.busyBlocks += survey.busy;
    return concludeTable(run, table.name, undefined);
  }
  const obstacle = await repairTable(run, survey);
  // The summary counts rows as repaired only if their table was.
  if (obstacle !== undefined) totals.differences -= survey.differences - survey.foreign;
  return concludeTable(run, table.name, obstacle) && survey.foreign === 0;
}

function concludeTable({ feed, options, totals, io }: TableRun, name: string, reason: string | undefined): boolean {
  if (reason === undefined) {
    totals.tables += 1;
    return true;
  }
  totals.omittedTables += 1;
  const text = `region ${feed.number}: not ${options.repair ? 'repaired' : 'compared'}: ${name}: ${reason}`;
  io.report('omitted', { region: feed.number, tables: [name], reason }, text);
  return false;
}

async function areEqual(feed: ComparedFeed, pair: TablePair): Promise<boolean> {
  for await (const { differences, isSettled } of compareTable(feed, pair))
    if (differences.length > 0 || !isSettled) return false;
  return true;
}

const maxRepairRounds = 4;

/**
 * Replaces rows until a comparison finds no difference. A trigger may alter a copied row, and a row may get another key
 * meanwhile.
 */
async function repairTable(run: TableRun, first: Survey): Promise<string | undefined> {
  const { feed, totals, io } = run;
  totals.foreignIds += first.foreign;
  for (let round = 1, survey = first; ; round++) {
    run.beforeDeletion(survey.deletions);
    const rejection = await replaceRows(feed, survey, io.stopping);
    if (rejection !== undefined) return `the global table rejects a row: ${rejection}`;
    const doubt = findDoubt(survey);
    if (doubt === undefined || io.stopping()) return undefined;
    if (round === maxRepairRounds) return doubt;
    survey = await surveyTable(run, first.pair, { find: compareTable, isQuiet: true });
  }
}

function findDoubt({ pair, differences, foreign, busy }: Survey): string | undefined {
  if (differences > foreign)
    return 'rows differ again after each copy; check the triggers and column types of the global table';
  return busy > 0 && pair.key.length === 0
    ? 'rows keep changing; add a primary key, or repeat the repair at a quiet time'
    : undefined;
}
