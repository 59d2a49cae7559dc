// What ManageIQ's own replication code does to a feed. After each `db:migrate` it sets the publication `miq` to all
// tables but its excluded ones, without row filters (lib/miq_pglogical.rb), and refreshes the subscriptions
// (lib/tasks/evm_dbsync.rake).
import { excludePresets } from '../../file/exclude-presets.ts';
import type { CatalogTable, FeedSetup, Selection } from './setup.ts';

export const manageIqPublication = 'miq';

/**
 * A region records each migration in this table. The global database waits for that row before it runs the same
 * migration.
 */
export const migrationsTable = 'schema_migrations_ran';

/** Returns true if ManageIQ would publish exactly these tables and rows. */
export function isManageIqSelection(tables: Selection['tables'], catalog: readonly CatalogTable[]): boolean {
  const excluded = new Set<string>(excludePresets.manageiq);
  const agrees = ({ name }: CatalogTable): boolean =>
    tables.has(name) !== excluded.has(name) && tables.get(name)?.filter === undefined;
  return catalog.filter(({ isPartitioned }) => !isPartitioned).every(agrees);
}

/**
 * Returns the owner whose new tables ManageIQ would publish although the subscription may not read them; otherwise
 * undefined.
 */
export function findOwnerOfUnreadableNewTables({ wanted, manageIq, readsNewTables }: FeedSetup): string | undefined {
  return wanted.name === manageIqPublication && !readsNewTables ? manageIq?.name : undefined;
}

/** Returns the region that ManageIQ reads from a subscription's name (app/models/pglogical_subscription.rb). */
export function parseRegionOfSubscription(name: string): number {
  return Number(/^[^_]*_(\d+)/.exec(name)?.[1] ?? 0);
}
