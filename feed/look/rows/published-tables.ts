// Reads which tables, columns and rows of a region a comparison covers.
import { describeSessionFailure, isInvalidExpression } from '../../../lib/postgres/client/failure.ts';
import { quoteIdentifier } from '../../../lib/postgres/sql/quoting.ts';
import { findPublication } from '../../rules/desired/setup.ts';
import type { GlobalFacts, Table } from '../../rules/facts.ts';
import type { InspectedRegion } from '../../rules/findings/finding.ts';
import { formatTableWithoutChildren } from '../../rules/publication.ts';
import { decideOwnership, type Ownership } from '../../rules/rows/ownership.ts';
import { pairTables, type TablePair } from '../../rules/rows/table-pair.ts';
import type { ComparedFeed } from '../comparison.ts';

/**
 * `whole`: set if the region's rows are unknown. That pair has all rows of both tables, and can only prove that nothing
 * differs.
 */
type HinderedTable = Readonly<{ name: string; obstacle: string; whole?: TablePair }>;

export type PublishedTable = TablePair | HinderedTable;

export async function listPublishedTables(
  feed: ComparedFeed,
  candidate: InspectedRegion,
  facts: GlobalFacts,
): Promise<readonly PublishedTable[]> {
  const tables: PublishedTable[] = [];
  for (const region of candidate.tables) tables.push(await pairPublishedTable(feed, region, { candidate, facts }));
  return tables;
}

async function pairPublishedTable(
  feed: ComparedFeed,
  region: Table,
  { candidate, facts }: Readonly<{ candidate: InspectedRegion; facts: GlobalFacts }>,
): Promise<PublishedTable> {
  const { name } = region;
  const global = facts.tables.find((table) => table.name === name);
  if (global === undefined) return { name, obstacle: 'the global database has no such table' };
  const part = findPublication(candidate.setup)?.tables.get(name) ?? {};
  const missing = Object.keys(region.columns).filter(
    (column) => (part.columns?.includes(column) ?? true) && !Object.hasOwn(global.columns, column),
  );
  if (missing.length > 0) return { name, obstacle: `the global table lacks the columns ${missing.join(', ')}` };
  const pair = (own: string): TablePair => pairTables({ region, global }, part, own);
  const ownership = decideOwnership(candidate, region, facts);
  if ('unknown' in ownership) return { name, obstacle: ownership.unknown, whole: pair('true') };
  return checkStatedRows(feed, pair(ownership.own), ownership);
}

/**
 * Tests that both servers accept `region_rows` for the published columns, and that no other region claims one of the
 * rows.
 */
async function checkStatedRows(feed: ComparedFeed, pair: TablePair, { disputed }: Ownership): Promise<PublishedTable> {
  if (disputed === undefined) return pair;
  const { name, columns } = pair;
  try {
    for (const side of ['region', 'global'] as const) {
      const rows = `select ${columns.map(quoteIdentifier).join(', ')} from ${formatTableWithoutChildren(pair[side])}`;
      const found = await feed[side].query(
        `select from (${rows}) as ${quoteIdentifier(name)} where ${disputed} limit 1`,
      );
      if (found.length > 0) return { name, obstacle: 'region_rows gives some rows to two regions' };
    }
    return pair;
  } catch (error) {
    if (!isInvalidExpression(error)) throw error;
    return { name, obstacle: `region_rows is invalid: ${describeSessionFailure(error).message}` };
  }
}
