// The one comparison of the feed file with what is published, filtered, granted and subscribed.
import { getOwn } from '../../../lib/own-property.ts';
import { formatNames } from '../findings/finding.ts';
import { findOwnerOfUnreadableNewTables } from './manageiq.ts';
import {
  findPublication,
  isSubscribed,
  listStrayEntries,
  listUnreadableTables,
  namePresentPublication,
  needsMove,
  type FeedSetup,
  type Selection,
} from './setup.ts';
import { listWithPartitions } from './selection.ts';

export type SetupDifference = Readonly<{
  kind: 'publication' | 'unpublished' | 'excluded' | 'filter' | 'subscription' | 'grant' | 'connection';
  tables: readonly string[];
  /** True if rows that the file selects do not arrive, or if other rows do. */
  isFatal: boolean;
  text: string;
}>;

export type SelectionChange = Readonly<Record<'added' | 'removed' | 'refiltered', readonly string[]>>;

export function compareSelections(present: Selection | undefined, { tables }: Selection): SelectionChange {
  const published = new Map(present?.tables);
  const names = [...tables.keys()];
  return {
    added: names.filter((name) => !published.has(name)),
    removed: [...published.keys()].filter((name) => !tables.has(name)),
    refiltered: names.filter((name) => published.has(name) && published.get(name)?.filter !== tables.get(name)?.filter),
  };
}

/**
 * Compares what the subscription receives with the feed file. Of several publications, each can send unwanted tables
 * and rows.
 */
export function compareReceivedTables(setup: FeedSetup): SelectionChange {
  const changes = setup.publications
    .filter(({ name }) => setup.subscription?.publications.includes(name) === true)
    .map((publication) => compareSelections(publication, setup.wanted));
  return {
    added: compareSelections(findPublication(setup), setup.wanted).added,
    removed: [...new Set(changes.flatMap(({ removed }) => removed))],
    refiltered: [...new Set(changes.flatMap(({ refiltered }) => refiltered))],
  };
}

/** Returns how an existing feed differs from the feed file. With `names`, differences of other tables are left out. */
export function findSetupDifferences(setup: FeedSetup, names: readonly string[] = []): readonly SetupDifference[] {
  const chosen = names.flatMap((name) => [name, ...listWithPartitions(setup, name)]);
  return listDifferences(setup).filter(
    ({ tables }) => names.length === 0 || tables.length === 0 || tables.some((name) => chosen.includes(name)),
  );
}

function listDifferences(setup: FeedSetup): readonly SetupDifference[] {
  if (setup.subscription === undefined) return [];
  const publication = findPublication(setup);
  const name = namePresentPublication(setup);
  if (publication === undefined) return [describeFeed('publication', `the publication ${name} does not exist`)];
  const { added, removed, refiltered } = compareReceivedTables(setup);
  const published = [...setup.wanted.tables.keys()].filter((table) => !added.includes(table));
  const states = setup.subscription.tables;
  const unsubscribed = published.filter((table) => !isSubscribed(setup, table));
  const unreadable = listUnreadableTables(setup).filter((table) => !added.includes(table));
  const isCopied = (table: string): boolean => getOwn(states, table) === 'r';
  const omission = describeFeed('publication', `the publication ${name} omits inserts, updates or deletions`);
  const grants = describeTables('grant', unreadable, `not readable for the role ${setup.reader}`);
  return [
    ...(publication.sendsAllChanges ? [] : [omission]),
    ...describeTables('unpublished', added, 'selected by the feed file but not published'),
    ...describeTables('unpublished', setup.outerPartitions, 'unlogged, foreign or outside the schema public'),
    ...describeTables('excluded', removed, 'excluded by the feed file but published'),
    ...describeTables('filter', refiltered, 'not filtered as in the feed file'),
    ...describeTables('subscription', unsubscribed, 'published but not subscribed'),
    ...grants.map((one) => ({ ...one, isFatal: !unreadable.every(isCopied) })),
    ...findLatentDifferences(setup),
  ];
}

/** Returns the differences that do no harm until a migration, a failover or an attack. */
function findLatentDifferences(setup: FeedSetup): readonly SetupDifference[] {
  const { subscription, wanted, reader, missingOptions } = setup;
  const read = subscription?.publications ?? [];
  const options = Object.keys(missingOptions);
  const found = describeTables('publication', listStrayEntries(setup), 'outside the schema public but published');
  if (needsMove(setup))
    found.push(
      describeFeed('publication', `the feed uses the publication ${read.join(', ')}, but needs ${wanted.name}`),
    );
  if (findOwnerOfUnreadableNewTables(setup) !== undefined)
    found.push(describeFeed('grant', `the role ${reader} may not read the tables that ManageIQ will create`));
  if (options.length > 0)
    found.push(describeFeed('connection', `the connection of the subscription lacks ${options.join(', ')}`));
  return found.map((one) => ({ ...one, isFatal: false }));
}

function describeFeed(kind: SetupDifference['kind'], text: string): SetupDifference {
  return { kind, tables: [], isFatal: true, text };
}

function describeTables(kind: SetupDifference['kind'], tables: readonly string[], state: string): SetupDifference[] {
  const text = `${formatNames(tables)} ${tables.length === 1 ? 'is' : 'are'} ${state}`;
  return tables.length === 0 ? [] : [{ kind, tables, isFatal: true, text }];
}
