// Checks whether a region's publication and grants can be brought to the wanted state.
import { quoteIdentifier } from '../../../lib/postgres/sql/quoting.ts';
import { compareSelections, findSetupDifferences } from '../desired/differences.ts';
import {
  findPublication,
  isSubscribed,
  listStrayEntries,
  listUnreadableTables,
  listWantedTables,
  namePresentPublication,
  type FeedSetup,
} from '../desired/setup.ts';
import { findSubscription, type GlobalFacts } from '../facts.ts';
import { formatNames, unless, type FeedProblem, type InspectedRegion } from './finding.ts';

const useOwner = 'in the feed file, set the region’s user to the owner of the database, its tables and the publication';
const useOtherName = 'choose another name with the key publication of the feed file';

function listChangedTables(setup: FeedSetup): readonly string[] {
  return Object.values(compareSelections(findPublication(setup, setup.wanted.name), setup.wanted)).flat();
}

export function findSetupErrors(region: InspectedRegion): readonly FeedProblem[] {
  const { setup, tables, user } = region;
  const touched = new Set([...listChangedTables(setup), ...listUnreadableTables(setup)]);
  const foreign = tables.filter(({ name, isOwned }) => touched.has(name) && !isOwned).map(({ name }) => name);
  return [
    ...findPublicationErrors(region),
    ...unless(foreign.length === 0, 'FEED_RIGHTS', `the role ${user} does not own ${formatNames(foreign)}`, useOwner),
    ...findPartitionErrors(setup),
    ...findHiddenRows(setup),
  ];
}

function findPublicationErrors({ setup, facts, user }: InspectedRegion): readonly FeedProblem[] {
  const present = findPublication(setup, setup.wanted.name);
  if (present === undefined)
    return unless(
      facts.may.publish,
      'FEED_RIGHTS',
      `the role ${user} is not allowed to create a publication`,
      useOwner,
    );
  if (listChangedTables(setup).length === 0) return [];
  const { name, isOwned, isWholesale } = present;
  return [
    ...unless(isOwned, 'FEED_RIGHTS', `the role ${user} does not own the publication ${name}`, useOwner),
    ...unless(
      !isWholesale,
      'TABLES',
      `the publication ${name} covers whole schemas, and can leave nothing out`,
      useOtherName,
    ),
  ];
}

function findHiddenRows(setup: FeedSetup): readonly FeedProblem[] {
  const hiding = listWantedTables(setup).filter(({ name, mayHideRows }) => mayHideRows && !isSubscribed(setup, name));
  return unless(
    hiding.length === 0,
    'FEED_RIGHTS',
    `row security may hide rows of ${formatNames(hiding.map(({ name }) => name))} from the role ${setup.reader}, so the copy would lack them`,
    `as a superuser, create or alter the role ${setup.reader} with login replication bypassrls; or exclude the tables`,
  );
}

function findPartitionErrors(setup: FeedSetup): readonly FeedProblem[] {
  const roots = listWantedTables(setup).filter(({ name, isPartitioned }) => isPartitioned && isSubscribed(setup, name));
  return [
    ...unless(
      setup.outerPartitions.length === 0,
      'TABLES',
      `these partitions are unlogged, foreign or outside the schema public: ${formatNames(setup.outerPartitions)}`,
      'make them ordinary tables of the schema public, or exclude their partitioned tables',
    ),
    ...unless(
      roots.length === 0 || findPublication(setup, setup.wanted.name) !== undefined,
      'TABLES',
      `the subscription receives ${formatNames(roots.map(({ name }) => name))} by publish_via_partition_root`,
      `in the region, create the publication ${setup.wanted.name} with that option`,
    ),
  ];
}

/**
 * Returns an error if a publication must change that another subscriber may read. The slots of initial copies do not
 * count.
 */
export function findSharedPublicationError(region: InspectedRegion, global: GlobalFacts): readonly FeedProblem[] {
  const { setup, facts } = region;
  const own = findSubscription(global, region.name)?.slot;
  const others = facts.slots.map(({ name }) => name).filter((name) => name !== own && !/_\d+_sync_\d+/.test(name));
  const changes = findPublication(setup, setup.wanted.name) !== undefined && listChangedTables(setup).length > 0;
  return unless(
    !changes || others.length === 0,
    'TABLES',
    `the publication ${setup.wanted.name} differs from the feed file, and the slots ${formatNames(others)} may read it too`,
    `add --update-tables to change it for all of them, or ${useOtherName}`,
  );
}

export function findStrayEntries({ setup }: InspectedRegion): readonly FeedProblem[] {
  const strays = listStrayEntries(setup);
  return unless(
    strays.length === 0,
    'TABLES',
    `init and repair can fail, because tables outside the schema public are published: ${formatNames(strays)}`,
    `give the global tables the same schema, or run in the region: alter publication ${quoteIdentifier(namePresentPublication(setup))} drop table ${strays.map((name) => `only ${name}`).join(', ')}`,
  );
}

/** Returns the differences that the steps of `cfha feed init` correct. */
export function findSetupWarnings({ setup }: InspectedRegion): readonly FeedProblem[] {
  return findSetupDifferences(setup)
    .filter(({ isFatal }) => isFatal)
    .map(({ text }) => ['TABLES', text, 'nothing if the feed file is right: cfha feed init corrects the feed']);
}
