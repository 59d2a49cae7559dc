// Checks what ManageIQ's migrations need of a feed (lib/extensions/ar_migration.rb).
import { migrationsTable, parseRegionOfSubscription } from '../desired/manageiq.ts';
import type { ManageIqOwner } from '../facts.ts';
import type { GlobalFacts } from '../facts.ts';
import { unless, type FeedProblem, type InspectedRegion } from './finding.ts';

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
