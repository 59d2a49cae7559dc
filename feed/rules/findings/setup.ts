// Checks whether a region's publication and grants can be brought to the wanted state, and are what ManageIQ's
// migrations need (lib/extensions/ar_migration.rb).
import { quoteIdentifier } from '../../../lib/postgres/sql/quoting.ts';
import { compareSelections, findSetupDifferences } from '../desired/differences.ts';
import { migrationsTable, parseRegionOfSubscription } from '../desired/manageiq.ts';
import {
  findPublication,
  isSubscribed,
  listStrayEntries,
  listUnreadableTables,
  listWantedTables,
  namePresentPublication,
  type FeedSetup,
} from '../desired/setup.ts';
import { findSubscription, type GlobalFacts, type ManageIqOwner } from '../facts.ts';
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

/** Without a superuser ManageIQ turns its replication code off (lib/miq_pglogical/connection_handling.rb). */
export function findOwnerProblem(owner: ManageIqOwner | undefined): readonly FeedProblem[] {
  if (owner === undefined) return [];
  return unless(
    owner.isSuperuser,
    'MIGRATIONS',
    `ManageIQ's role ${owner.name} is not a superuser, so db:migrate does not keep regions and global database in step`,
    `make ${owner.name} a superuser in all databases before the next upgrade of the application`,
  );
}

/** Returns the reasons for which the global database's db:migrate would wait for a region for ever. */
export function findMigrationObstacles(region: InspectedRegion, global: GlobalFacts): readonly FeedProblem[] {
  if (global.manageIq === undefined) return [];
  const { name, number, setup } = region;
  const parsed = parseRegionOfSubscription(name);
  const migrations = setup.wanted.tables.get(migrationsTable);
  const rename = `, and in the global database: alter subscription "${name}" rename to region_${number}_subscription`;
  return [
    ...unless(
      parsed === number,
      'SUBSCRIPTION_NAME',
      `ManageIQ takes the subscription ${name} for that of region ${parsed}: db:migrate waits for that region, and removing the subscription deletes that region's rows`,
      `remove the key subscription from the feed file${setup.subscription === undefined ? `, or use a name such as region_${number}_b` : rename}`,
    ),
    ...unless(
      migrations !== undefined && migrations.filter === undefined,
      'MIGRATIONS',
      `the feed leaves out rows of ${migrationsTable}, for which db:migrate waits in the global database`,
      `remove ${migrationsTable} from exclude_tables and row_filters`,
    ),
  ];
}
