// Formats the SQL for a region's publication.
import { quoteIdentifier } from '../../lib/postgres/sql/quoting.ts';
import type { Selection, TablePart } from './desired/setup.ts';
import type { Table } from './facts.ts';

/** Returns true if the table has an integer column `id`. The ID shows to which region a row belongs. */
export function hasNumericId({ columns }: Table): boolean {
  return ['bigint', 'integer'].includes(columns['id'] ?? '');
}

export const formatTableName = (name: string): string => `public.${quoteIdentifier(name)}`;

/** Returns the table's name for FROM, DELETE and LOCK. ONLY excludes the rows of child tables. */
export const formatTableWithoutChildren = ({ name, isParent }: Table): string =>
  `${isParent ? 'only ' : ''}${formatTableName(name)}`;

/** Returns a row filter in parentheses. The filter may end in an SQL comment. */
export const formatFilter = (filter: string): string => `(${filter}${filter.includes('--') ? '\n' : ''})`;

/**
 * Returns a table in the syntax of CREATE PUBLICATION and ALTER PUBLICATION. ONLY leaves out the tables that inherit
 * from it.
 */
export function formatPublishedTable(name: string, { filter, columns }: TablePart = {}): string {
  const list = columns === undefined ? '' : ` (${columns.map((column) => quoteIdentifier(column)).join(', ')})`;
  return `only ${formatTableName(name)}${list}${filter === undefined ? '' : ` where ${formatFilter(filter)}`}`;
}

/**
 * The publication option that leaves out TRUNCATE. A published TRUNCATE would remove the rows of all regions from the
 * global table.
 */
export const publishWithoutTruncateOption = "publish = 'insert, update, delete'";

export function formatPublicationSql({ name, tables }: Selection): string {
  const list = [...tables].map(([table, part]) => formatPublishedTable(table, part)).join(', ');
  return `create publication ${quoteIdentifier(name)} for table ${list} with (${publishWithoutTruncateOption})`;
}
