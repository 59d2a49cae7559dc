// Decides which tables of a region are replicated to the global database, and formats the SQL for the publication.
import { getOwn } from '../../lib/own-property.ts';
import { quoteIdentifier } from '../../lib/postgres/sql/quoting.ts';
import type { RegionFacts, Table } from './facts.ts';

/**
 * Returns the tables of the publication if it exists, otherwise all tables that are not excluded. `excluded` has no effect on an existing
 * publication.
 */
export function selectReplicatedTables(
  { tables, publication }: Pick<RegionFacts, 'tables' | 'publication'>,
  excluded: ReadonlySet<string>,
): readonly Table[] {
  const published = publication && new Set(publication.tables);
  return tables.filter(({ name }) => (published === undefined ? !excluded.has(name) : published.has(name)));
}

/** Returns true if the table has an integer column `id`. The ID shows to which region a row belongs. */
export function hasNumericId({ columns }: Table): boolean {
  return ['bigint', 'integer'].includes(columns['id'] ?? '');
}

/** Returns a table and its row filter in the syntax of CREATE PUBLICATION and ALTER PUBLICATION. */
export function formatPublishedTable(name: string, filters: Readonly<Record<string, string>>): string {
  const filter = getOwn(filters, name);
  const table = `public.${quoteIdentifier(name)}`;
  if (filter === undefined) return table;
  const endOfComment = filter.includes('--') ? '\n' : '';
  return `${table} where (${filter}${endOfComment})`;
}

/** The publication option that leaves out TRUNCATE. A published TRUNCATE would remove the rows of all regions from the global table. */
export const publishWithoutTruncateOption = "publish = 'insert, update, delete'";

export function formatPublicationSql(
  publication: string,
  tables: readonly string[],
  filters: Readonly<Record<string, string>>,
): string {
  const list = tables.map((name) => formatPublishedTable(name, filters)).join(', ');
  return `create publication ${quoteIdentifier(publication)} for table ${list} with (${publishWithoutTruncateOption})`;
}

export type TableChanges = { readonly added: readonly Table[]; readonly removed: readonly string[] };

/** Returns the tables that an existing publication lacks, and the published tables that the feed file excludes. */
export function findTableChanges(
  { tables, publication }: Pick<RegionFacts, 'tables' | 'publication'>,
  excluded: ReadonlySet<string>,
): TableChanges {
  if (publication === undefined) return { added: [], removed: [] };
  const published = new Set(publication.tables);
  return {
    added: tables.filter(({ name }) => !excluded.has(name) && !published.has(name)),
    removed: publication.tables.filter((name) => excluded.has(name)),
  };
}
