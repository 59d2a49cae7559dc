// Formats the columns of the rows that a repair copies as JSON. A column that is JSON itself is sent as text. Otherwise its value `null`
// would arrive as SQL's NULL.
import { quoteIdentifier } from '../../lib/postgres/sql/quoting.ts';
import type { Table } from './facts.ts';

/** Returns the select list for the region. */
export const formatColumnsForJson = (table: Table): string => formatColumns(table, (column) => `${column}::text`);

/** Returns the select list for the global database, which undoes `formatColumnsForJson`. */
export const formatColumnsFromJson = (table: Table): string =>
  formatColumns(table, (column) => `(to_json(${column}) #>> '{}')::json`);

function formatColumns({ columns }: Table, convertJson: (column: string) => string): string {
  return Object.entries(columns)
    .map(([name, type]) => {
      const column = quoteIdentifier(name);
      return ['json', 'jsonb'].includes(type) ? `${convertJson(column)} as ${column}` : column;
    })
    .join(', ');
}
