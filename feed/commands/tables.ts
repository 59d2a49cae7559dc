// cfha feed add-table and drop-table: add one table to running feeds, or remove one. Other differences between the publications and the
// feed file are not corrected.
import type { Terminal } from '../../lib/host/terminal.ts';
import type { FeedFile } from '../file/feed-file.ts';
import { readTableAdditions, readFeedFacts, type FeedFacts } from '../look/feed-facts.ts';
import { findSubscription } from '../rules/facts.ts';
import { findAddedTableProblems } from '../rules/findings.ts';
import { formatFinding, type InspectedRegion } from '../rules/findings/finding.ts';
import { planTableChanges } from '../rules/steps/table-changes.ts';
import { followCopies } from './copies.ts';
import { changeFeed, proposeSteps, type FeedChangeOptions, type CommandIo } from './feed-command.ts';
import type { Proposal } from '../../lib/command/change.ts';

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
  const isChosen = ({ name }: { readonly name: string }): boolean => name === table;
  if (!facts.candidates.some(({ tables, changes }) => [...tables, ...changes.added].some(isChosen)))
    return { refused: `the feed file excludes the table ${table}. Change exclude_tables or exclude_presets first` };
  const additions = await Promise.all(
    facts.candidates.map((one) =>
      readTableAdditions(file, facts, {
        ...one,
        changes: { added: one.changes.added.filter(isChosen), removed: [] },
      }),
    ),
  );
  const errors = additions
    .flatMap((one) => findAddedTableProblems(one, facts.global))
    .filter(({ level }) => level === 'error');
  if (errors.length > 0) return { refused: errors.map(formatFinding).join('\n') };
  const steps = additions.flatMap((one) => planRegionTableChanges(facts, one, []));
  return proposeSteps(steps, { file, io });
}

/** Removes a table from the publications. The rows in the global database stay. */
export function feedDropTableCommand({ table, ...options }: TableOptions, terminal: Terminal): Promise<number> {
  return changeFeed(options, terminal, async (file, io) => {
    const facts = await readFeedFacts(file, []);
    const refused = findRefusal(facts, table);
    if (refused !== undefined) return { refused };
    const isPublished = ({ tables }: InspectedRegion): boolean => tables.some(({ name }) => name === table);
    const printFacts = (): void => {
      if (facts.candidates.some((one) => isPublished(one) && !one.changes.removed.includes(table)))
        io.err(
          `Add ${table} to exclude_tables of the feed file, or cfha feed init --update-tables publishes it again.\n`,
        );
    };
    const steps = facts.candidates.flatMap((one) =>
      planRegionTableChanges(facts, { ...one, tables: [] }, isPublished(one) ? [table] : []),
    );
    return proposeSteps(steps, { file, io, printFacts });
  });
}

/** Returns why `add-table` or `drop-table` cannot change this table; undefined if the command can continue. */
function findRefusal({ readErrors, candidates, global }: FeedFacts, table: string): string | undefined {
  const [problem] = Object.values(readErrors);
  if (problem !== undefined) return problem;
  const halted = candidates.find(({ name }) => findSubscription(global, name)?.isEnabled !== true);
  if (halted !== undefined) return `the feed of region ${halted.number} is not running: see cfha feed status`;
  const exists = candidates.some(({ facts }) => facts.tables.some(({ name }) => name === table));
  return exists ? undefined : `no region has a table ${table} in the schema public`;
}

function planRegionTableChanges({ global }: FeedFacts, region: InspectedRegion, removed: readonly string[]) {
  const subscription = findSubscription(global, region.name);
  return subscription === undefined ? [] : planTableChanges(region, removed, subscription);
}
