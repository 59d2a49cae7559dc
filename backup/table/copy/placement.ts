// Gives a finished table its new name, and moves it from the schema in which it was built to its destination.
import { readCount, readText } from '../../../lib/postgres/client/row.ts';
import type { Session } from '../../../lib/postgres/client/session.ts';
import { quoteIdentifier } from '../../../lib/postgres/sql/quoting.ts';
import { expectFreeName, formatSuffixSql, formatTakenSql, type TableNames } from '../names.ts';
import { queryRow } from '../sessions.ts';

export async function hasRole(live: Session, name: string): Promise<boolean> {
  return (await live.query('select from pg_roles where rolname = $1', [name])).length > 0;
}

/** Creates the schema unless it exists. Returns what a new schema lacks. */
export async function provideSchema(live: Session, name: string, owner: string): Promise<readonly string[]> {
  if ((await live.query('select from pg_namespace where nspname = $1', [name])).length > 0) return [];
  await live.query(`create schema ${quoteIdentifier(name)} authorization ${quoteIdentifier(owner)}`);
  return [`the rights on the schema ${name}, which was created for the table`];
}

const partsSql = 'select relname from pg_class where relnamespace = $1::regnamespace and relname <> $2 order by oid';

/** $1: the wanted name; $2: its suffix; $3: the present name; $4 and $5: both schemas; $6: the table's new name. */
const freeNameSql = `select name from ${formatSuffixSql('$1::text', '$2::text')} chosen (name)
 where name <> $6 and not ${formatTakenSql('$5', 'name')} and (name = $3 or not ${formatTakenSql('$4', 'name')})`;

const treeSql = `select $1::oid::regclass::text as sql union select relid::text from pg_partition_tree($1::oid)`;

export async function placeTable(live: Session, schema: string, names: TableNames): Promise<void> {
  const { original, restored } = names;
  const qualify = (name: string): string => `${schema}.${quoteIdentifier(name)}`;
  const rename = async (from: string, to: string): Promise<void> => {
    if (from !== to) await live.query(`alter table ${qualify(from)} rename to ${quoteIdentifier(to)}`);
  };
  await expectFreeName(live, restored);
  const oid = readCount(await queryRow(live, 'select $1::regclass::oid', [qualify(original.name)]), 'oid');
  for (const row of await live.query(partsSql, [schema, original.name])) {
    const name = readText(row, 'relname');
    await rename(name, await choosePartName(live, { schema, name }, names));
  }
  await rename(original.name, restored.name);
  for (const row of await live.query(treeSql, [oid]))
    await live.query(`alter table ${readText(row, 'sql')} set schema ${quoteIdentifier(restored.schema)}`);
  await live.query(`drop schema ${schema}`);
}

/** Names a partition, an index or a sequence after the new table, so that the application can still create the original again. */
async function choosePartName(
  live: Session,
  { schema, name }: { readonly schema: string; readonly name: string },
  { original, restored }: TableNames,
): Promise<string> {
  const rest = name.startsWith(original.name) ? name.slice(original.name.length) : `_${name}`;
  const wanted = original.name === restored.name ? name : restored.name + rest;
  for (let n = 0; ; n++) {
    const values = [wanted, n === 0 ? '' : `_${n}`, name, schema, restored.schema, restored.name];
    const [free] = await live.query(freeNameSql, values);
    if (free !== undefined) return readText(free, 'name');
  }
}
