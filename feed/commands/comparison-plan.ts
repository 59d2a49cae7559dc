// Decides whether a feed can be compared or repaired, and whether it needs a new slot first.
import { OperationalError } from '../../lib/host/processes/exec.ts';
import type { FeedFile } from '../file/feed-file.ts';
import { readFeedFacts, type FeedFacts } from '../look/feed-facts.ts';
import type { PublishedTable } from '../look/rows/published-tables.ts';
import { readStreamFacts } from '../look/stream-facts.ts';
import { findMissingRowsCause, isPromotedSince, type MissingRowsCause } from '../rules/continuity.ts';
import { listWithPartitions } from '../rules/desired/selection.ts';
import { findSetupDifferences } from '../rules/desired/differences.ts';
import { findPublication, isSubscribed } from '../rules/desired/setup.ts';
import { findSubscription, type Table } from '../rules/facts.ts';
import type { InspectedRegion } from '../rules/findings/finding.ts';
import { describeWrongSource } from '../rules/region-identity.ts';
import { hasLostTables, lostTablesReason } from '../rules/states/lost-tables.ts';

export type ComparisonFacts = FeedFacts &
  Readonly<{
    /** The regions with an initial copy that the global database rejects. */
    failingCopies: readonly number[];
    /** The regions whose subscription gets the address of the feed file, by --moved. */
    moved: readonly number[];
  }>;

export async function readComparisonFacts(
  file: FeedFile,
  { moved }: { readonly moved?: boolean },
): Promise<ComparisonFacts> {
  const facts = await readFeedFacts(file, []);
  const isCopying = facts.global.subscriptions.some(({ tables }) =>
    Object.values(tables).some((state) => state !== 'r'),
  );
  const streams = isCopying ? await readStreamFacts(file) : [];
  const elsewhere = facts.candidates.filter(({ links }) => links.wanted.address !== links.present.address);
  return {
    ...facts,
    failingCopies: streams
      .filter(({ subscriber }) => subscriber?.copyFailure?.remedy === 'copy')
      .map(({ region }) => region),
    moved: moved === true ? elsewhere.map(({ number }) => number) : [],
  };
}

/** Returns the published tables with these names, and their partitions. No name selects all. */
export function selectTables({ tables, setup }: InspectedRegion, names: readonly string[]): readonly Table[] {
  const chosen = names.flatMap((name) => listWithPartitions(setup, name));
  return tables.filter(({ name }) => names.length === 0 || chosen.includes(name));
}

/** Returns why the tables `names` cannot be compared. Throws `OperationalError` if a region was not read. */
export function findComparisonRefusal(
  names: readonly string[],
  { candidates, readErrors }: FeedFacts,
): string | undefined {
  const [problem] = Object.values(readErrors);
  if (problem !== undefined) throw new OperationalError(problem);
  const unknown = names.filter((name) => candidates.every((region) => selectTables(region, [name]).length === 0));
  if (unknown.length === 0) return undefined;
  return `${unknown.join(', ')}: no region publishes a table with this name`;
}

/** Throws `OperationalError` if the region's rows must not be compared. */
export function planComparison(region: InspectedRegion, facts: ComparisonFacts, repairsAllTables: boolean) {
  requirePublishedTables(region, checkForMissingRows(region, facts)?.state === 'lost');
  requireOwnSlot(region, facts);
  const hasMoved = facts.moved.includes(region.number);
  // Only a new subscription ends a failing copy.
  const needsNewSubscription = hasMoved || facts.failingCopies.includes(region.number);
  const renewsSlot = needsNewSlot(region, facts, repairsAllTables) || (repairsAllTables && needsNewSubscription);
  requireServerIsFeedSource(region, renewsSlot && !hasMoved);
  return { renewsSlot };
}

/** Throws `OperationalError` if this global database was made from a dump, and the original still reads the slot. */
function requireOwnSlot({ name, number, setup, facts }: InspectedRegion, { global }: FeedFacts): void {
  const subscription = findSubscription(global, name);
  if (subscription?.isEnabled !== false || !hasLostTables(setup)) return;
  if (facts.slots.some((slot) => slot.name === subscription.slot && slot.isActive))
    throw new OperationalError(
      `region ${number}: another server reads the slot of ${name}. Stop the former global database, or disable its subscription`,
    );
}

/**
 * Throws `OperationalError` unless the region's server in the feed file is the server from which the subscription
 * replicates. For a running feed, the comparison tests that: it writes a WAL message on that server, and waits until
 * the subscription confirms the message. That test needs a slot. So if the slot is being replaced, this function
 * compares the subscription's address with the one in the feed file instead.
 */
function requireServerIsFeedSource(candidate: InspectedRegion, renewsSlot: boolean): void {
  const { number, name, links } = candidate;
  const wrong = describeWrongSource(candidate);
  if (wrong !== undefined) throw new OperationalError(`region ${number}: ${wrong}`);
  if (renewsSlot && links.wanted.address !== links.present.address)
    throw new OperationalError(
      `region ${number}: ${name} connects to ${links.present.address}, but the feed file has ${links.wanted.address}. Use the virtual IP in both. If the region has moved, add --moved`,
    );
}

/**
 * Throws `OperationalError` if the publication is missing, or a published table is not subscribed. A region that is
 * being restored has no publication yet and empty tables, so a repair would delete its rows in the global database.
 */
function requirePublishedTables({ number, publication, setup, tables }: InspectedRegion, isLost: boolean): void {
  if (findPublication(setup) === undefined)
    throw new OperationalError(
      `region ${number} has no publication ${publication}. Finish restoring the region, or run cfha feed init`,
    );
  const table = setup.subscription && tables.find(({ name }) => !isSubscribed(setup, name))?.name;
  // A lost feed cannot copy a table, and its new subscription will have all tables.
  if (table !== undefined && !isLost)
    throw new OperationalError(
      `region ${number}: ${table} is not subscribed. Run cfha feed init --region ${number} first`,
    );
}

/** A repair follows the publication. So it must leave out a table of which the feed file selects other rows. */
export function hinderUnwantedTables(
  { number, setup }: InspectedRegion,
  tables: readonly PublishedTable[],
): readonly PublishedTable[] {
  const differences = findSetupDifferences(setup).filter(({ kind }) => kind === 'excluded' || kind === 'filter');
  const unwanted = new Set(differences.flatMap((one) => one.tables));
  const obstacle = `the publication sends other rows than the feed file selects. Run cfha feed init --region ${number} first`;
  return tables.map((table) => (unwanted.has(table.name) ? { name: table.name, obstacle } : table));
}

/** Returns why the global database may lack rows of the region; undefined if no reason is known. */
export function checkForMissingRows(
  { name, setup, facts: region }: InspectedRegion,
  { global }: FeedFacts,
): MissingRowsCause | undefined {
  if (hasLostTables(setup)) return { state: 'lost', reason: lostTablesReason };
  const subscription = findSubscription(global, name);
  const slot = region.slots.find((one) => one.name === subscription?.slot);
  return findMissingRowsCause({ record: subscription?.record, region, slot, globalTimeline: global.timeline });
}

/**
 * Returns whether the repair must replace the slot. Throws `OperationalError` if the feed is paused, or if the slot is
 * lost and the command does not repair all tables.
 */
function needsNewSlot(candidate: InspectedRegion, facts: FeedFacts, repairsAllTables: boolean): boolean {
  const { name, number, facts: region } = candidate;
  const subscription = findSubscription(facts.global, name);
  const gap = checkForMissingRows(candidate, facts);
  if (gap?.state === 'lost') {
    if (repairsAllTables) return true;
    throw new OperationalError(
      `region ${number}: ${gap.reason}. Compare all tables: cfha feed repair --region ${number}`,
    );
  }
  // A repair of all tables also replaces a slot that has survived a promotion. There are two reasons. The promoted
  // standby's copy of the slot may be behind the subscription. And a table whose initial copy is unfinished has its own
  // slot, which the promotion may have lost.
  if (subscription?.isEnabled === true) return repairsAllTables && isPromotedSince(subscription.record, region);
  throw new OperationalError(`the feed of region ${number} is paused. Run cfha feed resume --region ${number} first`);
}
