// Pairs a region's table with its global table, and decides by which columns their rows are matched.
import { getOwn } from '../../../lib/own-property.ts';
import type { TablePart } from '../desired/setup.ts';
import type { Table } from '../facts.ts';
import { formatFilter } from '../publication.ts';

export type Side = 'region' | 'global';

export type TablePair = Readonly<Record<Side, Table>> &
  Readonly<{
    name: string;
    /** The published columns that both tables have. */
    columns: readonly string[];
    /** The other columns of the global table. A replaced row keeps its values in them. */
    unpublished: readonly string[];
    /**
     * The columns that identify a row. Without any, a row is identified by all its values, and may occur several times.
     */
    key: readonly string[];
    /**
     * The SQL conditions for the compared rows: the publication's row filter, and the region's share of the global
     * table.
     */
    rows: Readonly<Record<Side, string>>;
  }>;

/** `own`: the SQL condition for the region's rows in the global table. */
export function pairTables({ region, global }: Readonly<Record<Side, Table>>, part: TablePart, own: string): TablePair {
  const columns = (part.columns ?? Object.keys(region.columns)).filter((name) =>
    [region, global].every((table) => Object.hasOwn(table.columns, name)),
  );
  return {
    name: region.name,
    region,
    global,
    columns,
    unpublished: Object.keys(global.columns).filter((name) => !columns.includes(name)),
    key: region.key.every((name) => columns.includes(name)) ? region.key : [],
    rows: { region: formatFilter(part.filter ?? 'true'), global: own },
  };
}

/**
 * Returns the type by which both servers can search an index for a column of the key; undefined if there is none. The
 * operators of a type outside pg_catalog are not in the session's search path.
 */
export function findSearchType({ region, global }: TablePair, column: string): string | undefined {
  if (!global.key.includes(column)) return undefined;
  const [here, there] = [region, global].map(({ columns }) => widenType(getOwn(columns, column) ?? ''));
  return here === there && there?.includes('.') === false ? there : undefined;
}

const widenType = (type: string): string =>
  type.replace(/^(smallint|integer)$/, 'bigint').replace(/^character varying(\(\d+\))?$/, 'text');

/** Returns false if each search for rows reads the whole table. */
export const isSearchable = (pair: TablePair): boolean =>
  pair.key[0] !== undefined && findSearchType(pair, pair.key[0]) !== undefined;
