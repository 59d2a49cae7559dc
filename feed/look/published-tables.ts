// Reads which tables, columns and rows of a region a comparison covers.
import { getOwn } from '../../lib/own-property.ts';
import { listComparableTables } from '../rules/comparison.ts';
import type { Table } from '../rules/facts.ts';
import type { InspectedRegion } from '../rules/findings/finding.ts';
import { findExtraRows, readPublishedParts, type ComparedFeed } from './comparison.ts';
import type { FeedFacts } from './feed-facts.ts';

/** `unpublished`: the columns of the global table that the region does not publish. */
export type PublishedTable = {
  readonly table: Table;
  readonly filter: string | undefined;
  readonly unpublished: readonly string[];
};

/** Returns the published tables, each with the columns and the rows that are published. */
export async function listPublishedTables(
  { region }: ComparedFeed,
  candidate: InspectedRegion,
  facts: FeedFacts,
): Promise<readonly PublishedTable[]> {
  const parts = await readPublishedParts(region, candidate.publication);
  return listComparableTables(candidate.tables, facts.global.tables).map((table) => {
    const published = Object.entries(table.columns).filter(
      ([name]) => getOwn(parts, table.name)?.columns?.includes(name) ?? true,
    );
    const columns = Object.fromEntries(published);
    const all = Object.keys(facts.global.tables.find(({ name }) => name === table.name)?.columns ?? {});
    const unpublished = all.filter((name) => !Object.hasOwn(columns, name));
    return { table: { ...table, columns }, filter: getOwn(parts, table.name)?.filter, unpublished };
  });
}

/**
 * Returns for each table the rows that only the global database has. While the feed runs, the result includes rows whose deletion is not
 * replicated yet.
 */
export async function listExtraRows(feed: ComparedFeed, candidate: InspectedRegion, facts: FeedFacts) {
  const extras = [];
  for (const { table, filter } of await listPublishedTables(feed, candidate, facts)) {
    const ids = await findExtraRows(feed, table, filter);
    extras.push({ table, filter, ids, rows: ids.map((id) => ({ table: table.name, id, kind: 'not in the region' })) });
  }
  return extras;
}
