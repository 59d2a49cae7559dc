// Writes the statements for a shape: the table's structure, or a simpler one. Says what such a shape lacks of the
// original.
import { quoteIdentifier } from '../../../lib/postgres/sql/quoting.ts';
import type { OwnerStatement } from './as-owner.ts';
import type { Dependencies } from '../catalog/dependencies.ts';
import type { Omission } from './paste.ts';
import { formatInsertHead } from './row-text.ts';
import { getType, type Column, type Relation, type Structure } from '../catalog/source.ts';

type Storage = { readonly tablespaces: readonly string[]; readonly isUnlogged: boolean };

const formatClause = (words: string, value: string | null): string => (value === null ? '' : ` ${words} ${value}`);
const formatType = (column: Column): string => getType(column) + formatClause('collate', column.collation);
const formatColumn = (column: Column): string =>
  `${column.name} ${formatType(column)} ${column.generation?.sql ?? ''}`.trimEnd();

/** Returns one table without partitions. */
export const flatten = ({ root }: Structure, columns: readonly Column[]): Structure => ({
  root: { ...root, key: null, method: null, order: columns.map(({ name }) => name) },
  partitions: [],
  columns,
});

/**
 * Returns the statements that create the empty table and its partitions. `tablespaces`: those that may be used. A
 * partition is attached, because PARTITION OF would give it the parent's order of columns.
 */
export function formatCreation(
  { root, partitions, columns }: Structure,
  storage: Storage,
): readonly Required<Omit<OwnerStatement, 'mayFail'>>[] {
  const definitions = new Map(columns.map((column) => [column.name, formatColumn(column)]));
  const format = ({ sql, order, parent, key, method, tablespace }: Relation): string =>
    [
      `create ${storage.isUnlogged && key === null ? 'unlogged ' : ''}table ${sql} (${order.map((name) => definitions.get(name)).join(', ')})`,
      key === null ? '' : ` partition by ${key.sql}`,
      formatClause('using', method),
      ...storage.tablespaces
        .filter((name) => name === tablespace)
        .map((name) => ` tablespace ${quoteIdentifier(name)}`),
      parent === null ? '' : `; alter table ${parent.sql} attach partition ${sql} ${parent.bound}`,
    ].join('');
  const ofColumns = columns.flatMap(({ generation }) => generation?.schemas ?? []);
  return [root, ...partitions].map((one) => ({
    sql: format(one),
    schemas: [...ofColumns, ...(one.key?.schemas ?? [])],
  }));
}

/** Returns what must be the same in a shape, and in the table as read back. */
export function summarizeShape({ root, partitions, columns }: Structure): unknown {
  return {
    relations: new Map([root, ...partitions].map(({ sql, order, parent, key }) => [sql, [order, parent, key?.calls]])),
    columns: columns.map((column) => [
      getType(column),
      column.collation?.replace(/^"default"$/, '') ?? '',
      column.generation?.calls,
    ]),
  };
}

/** Puts a word before the last part of a name that is written as in SQL. */
const addPrefix = (name: string, prefix: string): string => name.replace(/^(\w+\.)?"?/, `$&${prefix}_`);

/**
 * No statement overwrites restored values with others. So a generated column and a partitioned table are added beside
 * the plain ones.
 */
export function describeLosses(
  original: Structure,
  shape: Structure,
  { findChanges }: Dependencies,
): readonly Omission[] {
  const alter = `alter table ${shape.root.sql}`;
  const ofColumns = original.columns.flatMap((was, n) => {
    const is = shape.columns[n] ?? was;
    const misread = findChanges(was.types.map(({ key }) => key)).find(({ misreads }) => misreads);
    const what = `the type ${formatType(was)} of the column ${is.name}, which is now ${formatType(is)}`;
    const cast = `${alter} alter ${is.name} type ${formatType(was)} using ${is.name}::${getType(was)}`;
    return [
      formatType(is) !== formatType(was) &&
        (misread === undefined ? { what, sql: cast } : { what: `${what}: ${misread.says}` }),
      was.generation !== null &&
        is.generation === null && {
          what: `the expression of the generated column ${is.name}, which keeps its values`,
          sql: `${alter} add ${formatColumn({ ...was, name: addPrefix(was.name, 'generated') })}`,
          schemas: was.generation.schemas,
        },
    ];
  });
  const ofTable = shape.root.key !== original.root.key && describePartitions({ ...original, columns: shape.columns });
  return [ofTable, ...ofColumns].filter((loss) => loss !== false);
}

function describePartitions({ root, partitions, columns }: Structure): Omission {
  const sql = addPrefix(root.sql, 'partitioned');
  const beside = {
    root: { ...root, sql },
    partitions: partitions.map((one) =>
      one.parent?.sql === root.sql ? { ...one, parent: { ...one.parent, sql } } : one,
    ),
    columns,
  };
  const creation = formatCreation(beside, { tablespaces: [], isUnlogged: false });
  const owners = [beside.root, ...partitions].map(
    (one) => `alter table ${one.sql} owner to ${quoteIdentifier(one.owner)}`,
  );
  return {
    what: 'the partitions: one table has all their rows',
    sql: [
      ...creation.map((one) => one.sql),
      ...owners,
      `${formatInsertHead(beside, ({ name }) => name)} from ${root.sql}`,
    ].join(';\n'),
    schemas: creation.flatMap(({ schemas }) => schemas),
  };
}
