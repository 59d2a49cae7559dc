// Draws a table with its rows and its damage, and formats their SQL.
import * as fc from 'fast-check';
import { quoteIdentifier, quoteLiteral } from '../../../../lib/postgres/sql/quoting.ts';
import { firstId } from '../application/schema.ts';
import { columnNames, keyTypes, texts, valueTypes } from './values.ts';

const rowsPerOwner = 8;
const values = <T>(value: fc.Arbitrary<T>): fc.Arbitrary<T[]> => fc.array(value, { minLength: 3, maxLength: 7 });

export const drawnTables = fc.record({
  layout: fc.constantFrom('plain', 'partitioned', 'inherited'),
  identity: fc.constantFrom('id', 'primary key', 'index', 'full'),
  names: fc.shuffledSubarray(columnNames, { minLength: 11 }),
  keys: fc.array(fc.constantFrom(...keyTypes), { minLength: 1, maxLength: 3 }),
  keyTexts: values(texts),
  columns: fc.array(
    fc.constantFrom(...valueTypes).chain(([type, value]) => fc.tuple(fc.constant(type), values(fc.option(value)))),
    { minLength: 1, maxLength: 8 },
  ),
  hasGlobalColumn: fc.boolean(),
  damages: fc.array(
    fc.record({
      kind: fc.constantFrom('delete', 'update', 'insert'),
      owner: fc.constantFrom(10, 20),
      pick: fc.nat(1000),
    }),
    { maxLength: 8 },
  ),
});

export type DrawnTable = (typeof drawnTables extends fc.Arbitrary<infer T> ? T : never) & Readonly<{ name: string }>;

const nameColumn = ({ names }: DrawnTable, at: number): string => quoteIdentifier(names[at] ?? '');
const formatValue = (value?: string | null): string => (typeof value === 'string' ? quoteLiteral(value) : 'null');

/** Returns the names and types of the columns that all databases have. `mark` shows a row's owner and number. */
function listColumns(table: DrawnTable): readonly (readonly [string, string])[] {
  const types = [...table.keys.map(([type]) => `${type} not null`), ...table.columns.map(([type]) => type)];
  return [[nameMark(table), 'bigint not null'], ...types.map((type, at) => [nameColumn(table, at), type] as const)];
}

const nameMark = ({ identity }: DrawnTable): string => (identity === 'id' ? 'id' : 'mark');

export const formatColumns = (table: DrawnTable): string =>
  listColumns(table)
    .map(([name]) => name)
    .join(', ');

/** Returns the tables that store rows. */
export function listStores({ name, layout }: DrawnTable): readonly string[] {
  if (layout === 'plain') return [name];
  return [layout === 'inherited' ? name : `${name}_a`, `${name}_b`];
}

/** The global table has its columns in reverse order, and another collation. */
export function formatCreation(table: DrawnTable, isGlobal: boolean): string {
  const { name, layout } = table;
  const text = `text collate "${isGlobal ? 'und-x-icu' : 'C'}"`;
  const columns = listColumns(table).map(([column, type]) => `${column} ${type.replace(/^text(?!\[)/, text)}`);
  const own = table.hasGlobalColumn ? ["note text default 'new'"] : [];
  const creation = `create table ${name} (${(isGlobal ? [...own, ...columns.toReversed()] : columns).join(', ')})`;
  const partitions = listStores(table).map(
    (store, at) => `create table ${store} partition of ${name} for values with (modulus 2, remainder ${at})`,
  );
  const layouts = {
    plain: [creation],
    inherited: [creation, `create table ${name}_b () inherits (${name})`],
    partitioned: [`${creation} partition by hash (${nameMark(table)})`, ...partitions],
  };
  return [...layouts[layout], ...listStores(table).map((store) => formatIdentity(table, store))].join(';\n');
}

function formatIdentity(table: DrawnTable, store: string): string {
  const key = table.keys.map((_, at) => nameColumn(table, at)).join(', ');
  return {
    id: `alter table ${store} add primary key (id)`,
    'primary key': `alter table ${store} add primary key (${key})`,
    index: `create unique index ${store}_key on ${store} (${key}); alter table ${store} replica identity using index ${store}_key`,
    full: `alter table ${store} replica identity full`,
  }[table.identity];
}

function formatRow(table: DrawnTable, owner: number, row: number): string {
  const n = owner * 3 + row;
  const keys = table.keys.map(([, make]) => make(n, table.keyTexts[n % table.keyTexts.length] ?? ''));
  const all = [
    String(firstId(owner) + BigInt(row)),
    ...keys,
    ...table.columns.map(([, drawn]) => drawn[n % drawn.length]),
  ];
  const target = table.layout === 'inherited' && row % 2 === 1 ? `${table.name}_b` : table.name;
  return `insert into ${target} (${formatColumns(table)}) values (${all.map(formatValue).join(', ')})`;
}

/** A table without a key gets equal rows. */
export function formatRows(table: DrawnTable, owner: number): string {
  const rows = [...Array(rowsPerOwner).keys(), ...(table.identity === 'full' ? [0, 0, 1] : [])];
  return rows.map((row) => formatRow(table, owner, row)).join(';\n');
}

export function formatDamage(table: DrawnTable): string {
  const { name, keys, columns, identity, damages } = table;
  const statements = damages.map(({ kind, owner, pick }, at) => {
    const row = pick % rowsPerOwner;
    if (kind === 'insert') return formatRow(table, owner, identity === 'full' ? row : rowsPerOwner + at);
    const chosen = `(tableoid, ctid) = (select tableoid, ctid from ${name} where ${nameMark(table)} = ${firstId(owner) + BigInt(row)} limit 1)`;
    if (kind === 'delete') return `delete from ${name} where ${chosen}`;
    const column = pick % columns.length;
    return `update ${name} set ${nameColumn(table, keys.length + column)} = ${formatValue(columns[column]?.[1][at])} where ${chosen}`;
  });
  return statements.join(';\n');
}
