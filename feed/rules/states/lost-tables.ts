// pg_dump, and pg_upgrade from before PostgreSQL 17, keep a subscription but neither its tables nor its position. If
// such a subscription is enabled, it confirms and discards every change. If it is refreshed, it copies all rows onto
// the existing ones.
import { findPublication, type FeedSetup } from '../desired/setup.ts';

export const lostTablesReason = 'the subscription has no tables, as after a dump or pg_upgrade of the global database';

export function hasLostTables(setup: FeedSetup): boolean {
  const isEmpty = setup.subscription !== undefined && Object.keys(setup.subscription.tables).length === 0;
  return isEmpty && (findPublication(setup)?.tables.size ?? 0) > 0;
}

export const formatLostTablesRefusal = (region: number): string =>
  `region ${region}: ${lostTablesReason}. Run cfha feed repair --region ${region}`;

/** Returns why the subscriptions must be neither enabled nor refreshed; undefined if each knows its tables. */
export function findLostTablesRefusal(
  regions: readonly Readonly<{ number: number; setup: FeedSetup }>[],
): string | undefined {
  const region = regions.find(({ setup }) => hasLostTables(setup));
  return region && formatLostTablesRefusal(region.number);
}
