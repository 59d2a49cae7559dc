// cfha feed add-table and drop-table: add one table to running feeds, or remove one. Other differences between the
// publications and the feed file are not corrected.
import type { Terminal } from '../../lib/host/terminal.ts';
import type { FeedFile } from '../file/feed-file.ts';
import { readTableChange, readFeedFacts, type FeedFacts } from '../look/feed-facts.ts';
import { listWithPartitions, narrowToTable } from '../rules/desired/selection.ts';
import { findPublication } from '../rules/desired/setup.ts';
import { findSubscription } from '../rules/facts.ts';
import { findAddedTableProblems } from '../rules/findings.ts';
import { formatFinding, formatNames, type InspectedRegion } from '../rules/findings/finding.ts';
import { planTableChanges } from '../rules/steps/table-changes.ts';
import { followCopies } from './copies.ts';
import { changeFeed, proposeSteps, type FeedChangeOptions, type CommandIo, type PlanContext } from './feed-command.ts';
import type { Proposal } from '../../lib/command/change.ts';
import { findLostTablesRefusal } from '../rules/states/lost-tables.ts';

type TableOptions = FeedChangeOptions & { readonly table: string };
type AddOptions = TableOptions & {
  /** The regions whose rows cfha is allowed to delete from this table in the global database. */
  readonly replaceRegions: readonly number[];
};

/** Publishes a table in each region for which the feed file does not exclude it, and waits for the initial copy. */
export async function feedAddTableCommand(options: AddOptions, terminal: Terminal): Promise<number> {
  const code = await changeFeed(options, terminal, (file, io) => planTableAddition(file, options, io));
  return code === 0 && !options.plan ? followCopies(options, terminal) : code;
}

async function planTableAddition(
  file: FeedFile,
  { table, replaceRegions }: AddOptions,
  io: CommandIo,
): Promise<Proposal> {
  const facts = await readFeedFacts(file, replaceRegions);
  const refused = findRefusal(facts, table);
  if (refused !== undefined) return { refused };
  if (!isSelected(facts, table))
    return { refused: `the feed file excludes the table ${table}. Change exclude_tables or exclude_presets first` };
  return proposeTableChange(facts, { table, change: 'add' }, { file, io });
}

/** Removes a table from the publications. The rows in the global database stay. */
export function feedDropTableCommand({ table, ...options }: TableOptions, terminal: Terminal): Promise<number> {
  return changeFeed(options, terminal, async (file, io) => {
    const facts = await readFeedFacts(file, []);
    const refused = findRefusal(facts, table);
    if (refused !== undefined) return { refused };
    const printFacts = (): void => {
      if (isSelected(facts, table))
        io.err(
          `Add ${table} to exclude_tables of the feed file, and run cfha feed init. Until then the feed differs from its file.\n`,
        );
    };
    return proposeTableChange(facts, { table, change: 'drop' }, { file, io, printFacts });
  });
}

function isSelected({ candidates }: FeedFacts, table: string): boolean {
  return candidates.some(({ setup }) => listWithPartitions(setup, table).some((name) => setup.wanted.tables.has(name)));
}

type TableChange = Readonly<{ table: string; change: 'add' | 'drop' }>;

async function proposeTableChange(
  { global, candidates }: FeedFacts,
  { table, change }: TableChange,
  context: PlanContext,
): Promise<Proposal> {
  const regions: InspectedRegion[] = [];
  for (const one of candidates) {
    const region = await readTableChange(context.file, global, {
      ...one,
      setup: narrowToTable(one.setup, table, change),
    });
    const names = listWithPartitions(one.setup, table);
    // The refresh also copies other tables that are published but not subscribed. --replace-region does not cover their
    // rows.
    const others = region.merge.occupied.filter((name) => !names.includes(name));
    if (others.length > 0)
      return {
        refused: `region ${one.number}: ${formatNames(others)} would be copied onto existing rows. Run cfha feed init`,
      };
    regions.push({ ...region, tables: region.tables.filter(({ name }) => names.includes(name)) });
  }
  const errors = regions.flatMap((one) => findAddedTableProblems(one, global)).filter(({ level }) => level === 'error');
  if (errors.length > 0) return { refused: errors.map(formatFinding).join('\n') };
  const steps = regions.flatMap((one) => planTableChanges(one, global));
  return proposeSteps(steps, context);
}

/** Returns why `add-table` or `drop-table` cannot change this table; undefined if the command can continue. */
function findRefusal({ readErrors, candidates, global }: FeedFacts, table: string): string | undefined {
  const problem = Object.values(readErrors)[0] ?? findLostTablesRefusal(candidates);
  if (problem !== undefined) return problem;
  const halted = candidates.find(({ name }) => findSubscription(global, name)?.isEnabled !== true);
  if (halted !== undefined) return `the feed of region ${halted.number} is not running: see cfha feed status`;
  const bare = candidates.find(({ setup }) => findPublication(setup) === undefined);
  if (bare !== undefined) return `region ${bare.number} has no publication ${bare.publication}: run cfha feed init`;
  const exists = candidates.some(({ facts }) => facts.tables.some(({ name }) => name === table));
  return exists ? undefined : `no region has a table ${table} in the schema public`;
}
