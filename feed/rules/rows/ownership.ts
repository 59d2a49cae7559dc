// Decides which rows of a global table belong to a region. cfha changes no other rows for that region.
import { getOwn } from '../../../lib/own-property.ts';
import type { GlobalFacts, Table } from '../facts.ts';
import type { InspectedRegion } from '../findings/finding.ts';
import { formatFilter, hasNumericId } from '../publication.ts';
import { formatIdCondition } from '../region-ids.ts';

/**
 * SQL conditions. `own`: the rows that only this region claims. `disputed`: those that another claims too; undefined
 * between ID ranges.
 */
export type Ownership = Readonly<{ own: string; disputed: string | undefined }>;

/** Returns the condition of `region_rows` for a table, or else for its nearest ancestor. */
export function findStatedRows(region: InspectedRegion, table: string, number = region.number): string | undefined {
  const conditions = region.claims.find((claim) => claim.number === number)?.conditions ?? {};
  const ancestors = region.setup.catalog.find(({ name }) => name === table)?.ancestors ?? [];
  return [table, ...ancestors].map((name) => getOwn(conditions, name)).find((condition) => condition !== undefined);
}

function formatClaim(region: InspectedRegion, table: Table, number: number): string | undefined {
  const stated = findStatedRows(region, table.name, number);
  if (stated !== undefined) return formatFilter(stated);
  return hasNumericId(table) ? formatIdCondition(number) : undefined;
}

/** Returns the region's rows of a table, or why they are unknown. */
export function decideOwnership(
  region: InspectedRegion,
  table: Table,
  global: GlobalFacts,
): Ownership | { unknown: string } {
  const claimed = formatClaim(region, table, region.number);
  if (claimed === undefined)
    return {
      unknown: 'without a numeric column id, region_rows in the feed file must say which rows are the region’s',
    };
  if (region.claims.every(({ number }) => findStatedRows(region, table.name, number) === undefined))
    return { own: claimed, disputed: undefined };
  const rivals = new Map(
    region.claims
      .filter(({ number }) => number !== region.number)
      .map(({ subscription, number }) => [subscription, formatClaim(region, table, number)]),
  );
  const stranger = global.subscriptions.find(
    ({ name, tables }) => name !== region.name && Object.hasOwn(tables, table.name) && rivals.get(name) === undefined,
  );
  if (stranger !== undefined)
    return { unknown: `${stranger.name} sends rows too, so its region needs region_rows in this feed file as well` };
  const others = `(${[...rivals.values()].filter((condition) => condition !== undefined).join(' or ') || 'false'})`;
  return { own: `(${claimed} and ${others} is not true)`, disputed: `${claimed} and ${others}` };
}

/** Returns the condition for the region's rows of a table; undefined if they are unknown. */
export function findOwnRows(region: InspectedRegion, table: Table, global: GlobalFacts): string | undefined {
  const ownership = decideOwnership(region, table, global);
  return 'own' in ownership ? ownership.own : undefined;
}
