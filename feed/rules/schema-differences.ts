// Compares the table definitions of a region with those of the global database. Logical replication sends rows, but no
// DDL.
import { getOwn } from '../../lib/own-property.ts';
import type { Table } from './facts.ts';

export type SchemaDifference = {
  readonly table: string;
  /** True if this difference stops the region's feed as soon as a row of the table is replicated. */
  readonly isFatal: boolean;
  readonly text: string;
};

/**
 * Returns the differences between the table definitions. Columns are compared by name, as PostgreSQL does when it
 * applies a row, so the column order does not matter.
 */
export function findSchemaDifferences(region: readonly Table[], global: readonly Table[]): readonly SchemaDifference[] {
  const others = new Map(global.map((table) => [table.name, table]));
  return region.flatMap((table) => {
    const other = others.get(table.name);
    if (other === undefined)
      return [{ table: table.name, isFatal: true, text: 'the global database has no such table' }];
    return compareColumns(table, other).map((difference) => ({ table: table.name, ...difference }));
  });
}

function compareColumns(here: Table, there: Table): readonly Omit<SchemaDifference, 'table'>[] {
  const missing = Object.keys(here.columns).filter((name) => !Object.hasOwn(there.columns, name));
  const required = there.required.filter((name) => !Object.hasOwn(here.columns, name));
  const changed = Object.entries(here.columns).filter(([name, type]) => (getOwn(there.columns, name) ?? type) !== type);
  const unfilled = here.generated.filter((name) => Object.hasOwn(there.columns, name));
  const fatal = (text: string) => ({ isFatal: true, text });
  return [
    ...(missing.length === 0 ? [] : [fatal(`the global table lacks the columns ${missing.join(', ')}`)]),
    ...(required.length === 0
      ? []
      : [fatal(`the global table requires the columns ${required.join(', ')}, which the region does not have`)]),
    ...changed.map(([name, type]) => ({
      isFatal: false,
      text: `the column ${name} is ${type} in the region and ${getOwn(there.columns, name)} in the global database`,
    })),
    ...unfilled.map((name) => ({
      isFatal: false,
      text: `the column ${name} is generated only in the region, so its values are neither sent nor compared`,
    })),
  ];
}
