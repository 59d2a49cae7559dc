// Fits a table's structure to the live database, which may have lost or changed the types and functions that the table used.
import { isDeepStrictEqual } from 'node:util';
import { quoteIdentifier } from '../../../lib/postgres/sql/quoting.ts';
import type { OwnerSession } from './as-owner.ts';
import type { Column, Relation, Structure } from './source.ts';

const getType = ({ types }: Column): string => types[0]?.sql ?? 'text';

/**
 * Returns the structures to try, the most faithful first. The second is one table of ordinary columns. The third also has only PostgreSQL's
 * own types.
 */
export async function listShapes(owner: OwnerSession, original: Structure): Promise<readonly Structure[]> {
  const faithful = { ...original, columns: await dropMissingTypes(owner, original.columns) };
  const flat = {
    root: { ...original.root, key: null, method: null },
    partitions: [],
    columns: faithful.columns.map((column) => ({ ...column, generation: null })),
  };
  const plain = {
    ...flat,
    columns: flat.columns.map((column) => ({ ...column, types: column.types.filter(({ isBuiltIn }) => isBuiltIn) })),
  };
  // The code of one partition's owner must not run as another role.
  const hasOneOwner = original.partitions.every((one) => one.owner === original.root.owner);
  return [...(hasOneOwner ? [faithful] : []), flat, ...(isDeepStrictEqual(plain, flat) ? [] : [plain])];
}

async function dropMissingTypes(owner: OwnerSession, columns: readonly Column[]): Promise<readonly Column[]> {
  const probeType = ({ sql }: Column['types'][number]): string => `select null::${sql} where false`;
  const probeCollation = ({ collation }: Column): string => `select '' collate ${collation ?? '"C"'}`;
  const probes = [...new Set(columns.flatMap((column) => [...column.types.map(probeType), probeCollation(column)]))];
  const errors = await owner.run(probes.map((sql) => ({ sql, mayFail: true })));
  const working = new Set(probes.filter((_, n) => errors[n] === ''));
  return columns.map((column) => ({
    ...column,
    types: column.types.filter((type) => working.has(probeType(type))),
    collation: working.has(probeCollation(column)) ? column.collation : null,
  }));
}

/** Returns what a shape lacks of the original. */
export function describeLosses(original: Structure, shape: Structure): readonly string[] {
  const ofColumns = original.columns.flatMap((was, n) => {
    const is = shape.columns[n] ?? was;
    return [
      getType(is) !== getType(was) && `the type ${getType(was)} of the column ${is.name}, which is now ${getType(is)}`,
      is.collation !== was.collation && `the collation of the column ${is.name}`,
      is.generation !== was.generation && `the expression of the generated column ${is.name}, which keeps its values`,
    ];
  });
  const ofTable = shape.root.key !== original.root.key && 'the partitions: one table has all their rows';
  return [ofTable, ...ofColumns].filter((loss) => loss !== false);
}

type Storage = { readonly tablespaces: readonly string[]; readonly isUnlogged: boolean };

const formatClause = (words: string, value: string | null): string => (value === null ? '' : ` ${words} ${value}`);

/** Returns the statements that create the empty table and its partitions. `tablespaces`: those that may be used. */
export function formatCreation({ root, partitions, columns }: Structure, storage: Storage): readonly string[] {
  const list = columns.map(
    (one) => `${one.name} ${getType(one)}${formatClause('collate', one.collation)} ${one.generation ?? ''}`,
  );
  const format = ({ sql, partitionOf, key, method, tablespace }: Relation): string => {
    const usable = storage.tablespaces.find((name) => name === tablespace);
    return [
      `create ${storage.isUnlogged && key === null ? 'unlogged ' : ''}table ${sql} ${partitionOf ?? `(${list.join(', ')})`}`,
      formatClause('partition by', key),
      formatClause('using', method),
      usable === undefined ? '' : ` tablespace ${quoteIdentifier(usable)}`,
    ].join('');
  };
  return [root, ...partitions].map(format);
}
