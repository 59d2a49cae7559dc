// cfha feed pause, resume and remove. Each command prints its steps, asks for confirmation, and performs the steps.
import { OperationalError } from '../../lib/host/processes/exec.ts';
import type { Terminal } from '../../lib/host/terminal.ts';
import { getSubscriptionName, type FeedFile } from '../file/feed-file.ts';
import type { RegionSpec } from '../file/schema.ts';
import { readFeedFacts, type FeedFacts } from '../look/feed-facts.ts';
import { readStreamFacts } from '../look/stream-facts.ts';
import { planDropWithoutSlot, planFeedRemoval, planEnableOrDisable } from '../rules/steps/change-steps.ts';
import { findSubscription } from '../rules/facts.ts';
import type { Step } from '../rules/steps/init-steps.ts';
import { findSchemaDifferences } from '../rules/schema-differences.ts';
import { computeFeedStatus } from '../rules/stream.ts';
import { formatRetention } from '../rules/stream-text.ts';
import { changeFeed, proposeSteps, type FeedChangeOptions } from './feed-command.ts';
import { formatLostTablesRefusal, hasLostTables } from '../rules/states/lost-tables.ts';

/**
 * Disables the subscriptions, and shows how long the pause can last until the WAL that each region's slot retains
 * exceeds max_slot_wal_keep_size.
 */
export function feedPauseCommand(options: FeedChangeOptions, terminal: Terminal): Promise<number> {
  return changeFeed(options, terminal, async (file, io) => {
    const feeds = (await readStreamFacts(file)).map(computeFeedStatus);
    const facts = await readFeedFacts(file, []);
    const printFacts = (): void => {
      for (const feed of feeds) io.err(`region ${feed.region}: ${formatRetention(feed)}\n`);
      if (facts.global.manageIq !== undefined)
        io.err('Resume the feed before an upgrade of ManageIQ: db:migrate needs a running subscription.\n');
    };
    return proposeSteps(planEnableOrDisableAll(file, facts, false), { file, io, printFacts });
  });
}

/** Enables the subscriptions, unless one would discard changes, or stop at a difference of the schemas. */
export function feedResumeCommand(options: FeedChangeOptions, terminal: Terminal): Promise<number> {
  return changeFeed(options, terminal, async (file, io) => {
    const facts = await readFeedFacts(file, []);
    const emptied = file.spec.regions.find((region) => mayDiscardChanges(region, facts));
    if (emptied !== undefined) return { refused: formatLostTablesRefusal(emptied.number) };
    const fatal = facts.candidates.flatMap(({ number, tables }) =>
      findSchemaDifferences(tables, facts.global.tables)
        .filter(({ isFatal }) => isFatal)
        .map(({ table, text }) => `region ${number}: ${table}: ${text}`),
    );
    if (fatal.length > 0)
      return { refused: `${fatal.join('\n')}\nBring both databases to the same version of the application first` };
    return proposeSteps(planEnableOrDisableAll(file, facts, true), { file, io });
  });
}

/** A region that does not answer is assumed to publish tables. */
function mayDiscardChanges(region: RegionSpec, { global, candidates }: FeedFacts): boolean {
  const setup = candidates.find(({ number }) => number === region.number)?.setup;
  if (setup !== undefined) return hasLostTables(setup);
  const tables = findSubscription(global, getSubscriptionName(region))?.tables;
  return tables !== undefined && Object.keys(tables).length === 0;
}

export type RemoveOptions = FeedChangeOptions & {
  /** True if the subscription of an unreachable region is dropped although its slot stays in that region. */
  readonly abandonSlots: boolean;
};

/**
 * Drops each region's subscription and slot. Also drops the publication and role that cfha has created, unless the
 * region has another logical slot. The replicated rows stay.
 */
export function feedRemoveCommand(options: RemoveOptions, terminal: Terminal): Promise<number> {
  return changeFeed(options, terminal, async (file, io) => {
    const facts = await readFeedFacts(file, []);
    const readErrors = Object.entries(facts.readErrors);
    if (readErrors.length > 0 && !options.abandonSlots)
      return {
        refused: `${readErrors.map(([, problem]) => problem).join('\n')}\nIf such a region is permanently gone, add --abandon-slots. If the region returns, the abandoned slot retains WAL and can fill the disk`,
      };
    const steps = file.spec.regions.flatMap((region) => {
      const candidate = facts.candidates.find(({ number }) => number === region.number);
      if (candidate !== undefined) return planFeedRemoval(candidate, facts.global);
      const subscription = findSubscription(facts.global, getSubscriptionName(region));
      return subscription === undefined ? [] : planDropWithoutSlot(region.number, subscription);
    });
    return proposeSteps(steps, { file, io });
  });
}

function planEnableOrDisableAll(file: FeedFile, { global }: FeedFacts, enabled: boolean): readonly Step[] {
  return file.spec.regions.flatMap((region) => {
    const name = getSubscriptionName(region);
    const subscription = findSubscription(global, name);
    if (subscription === undefined)
      throw new OperationalError(`the global database has no subscription ${name}: run cfha feed init`);
    return planEnableOrDisable(region.number, subscription, enabled);
  });
}
