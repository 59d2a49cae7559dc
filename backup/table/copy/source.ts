// Reads a table's structure from the restored server. That server is thrown away afterwards, so these functions change it freely.
import * as z from 'zod';
import { OperationalError } from '../../../lib/host/processes/exec.ts';
import { findLossesAmong } from '../../../lib/jobs/lost-files/relations.ts';
import { readText } from '../../../lib/postgres/client/row.ts';
import type { Session } from '../../../lib/postgres/client/session.ts';
import { quoteLiteral } from '../../../lib/postgres/sql/quoting.ts';
import { formatSuffixSql, type TableName } from '../names.ts';

const tableSchema = z.object({ oid: z.number(), owner: z.string(), schemaOwner: z.string(), encoding: z.string() });
export type SourceTable = Readonly<z.infer<typeof tableSchema>>;

const tableSql = `select c.oid, pg_get_userbyid(relowner) as owner, pg_get_userbyid(nspowner) as "schemaOwner", getdatabaseencoding() as encoding
 from pg_class c join pg_namespace n on n.oid = relnamespace where nspname = $1 and relname = $2 and relkind in ('r', 'p')`;

export async function findSourceTable(source: Session, { schema, name }: TableName): Promise<SourceTable | undefined> {
  return tableSchema.optional().parse((await source.query(tableSql, [schema, name]))[0]);
}

/**
 * Fills two temporary tables, which all later queries use. `tree` has the table and its partitions. `parts` also has their indexes and
 * sequences. Prepared transactions are rolled back first: one of them may be the DROP, and hold its lock.
 */
export async function surveyTable(source: Session, { oid }: SourceTable): Promise<void> {
  for (const row of await source.query('select gid from pg_prepared_xacts where database = current_database()'))
    await source.query(`rollback prepared ${quoteLiteral(readText(row, 'gid'))}`);
  await source.query(`create temp table tree as
 select ${oid}::oid::regclass as rel, null::regclass as parent, 0 as level
 union all select relid, parentrelid, level from pg_partition_tree(${oid}::oid) join pg_class c on c.oid = relid
  where level > 0 and relkind <> 'f';
 create temp table parts as select rel as part, rel, level from tree
 union select indexrelid::regclass, rel, level from tree join pg_index on indrelid = rel
 union select objid::regclass, rel, level from tree join pg_depend on refobjid = rel join pg_sequence on seqrelid = objid
  where classid = 'pg_class'::regclass and refclassid = classid;
 analyze tree, parts`);
}

/** The comparison of the rows cannot show a short file, because the original lacks the same rows as the copy. */
export async function expectWholeFiles(source: Session): Promise<void> {
  const losses = await findLossesAmong(source, 'select rel::oid from tree');
  if (losses.length > 0)
    throw new OperationalError(
      `the restore is incomplete: ${losses.join('; ')}. Name an earlier backup with --from, or read the remaining rows with cfha backup restore --temporary`,
    );
}

/**
 * Moves the table into the schema in which the live server will build it. So PostgreSQL prints each definition as that server needs it.
 * Partitions from several schemas may have the same name.
 */
export async function moveToSchema(source: Session, schema: string): Promise<void> {
  await source.query(`create schema ${schema}; do $$ declare one record; begin
 for one in select part, relname, row_number() over (partition by relname order by level, part) as n from parts join pg_class c on c.oid = part loop
  continue when one.n = 1;
  execute format('alter table %s rename to %I', one.part, ${formatSuffixSql('one.relname', "'_' || one.part::oid")});
 end loop;
 for one in table tree loop execute format('alter table %s set schema ${schema}', one.rel); end loop; end $$`);
}

/** All texts are pieces of SQL. `types`: the column's type, followed by those on which a domain is based. */
const columnSchema = z.object({
  name: z.string(),
  types: z.array(z.object({ sql: z.string(), isBuiltIn: z.boolean() })),
  collation: z.string().nullable(),
  generation: z.string().nullable(),
});
export type Column = Readonly<z.infer<typeof columnSchema>>;

const columnsSql = `select json_build_object('name', quote_ident(attname),
 'types', (with recursive chain (type, modifier, depth) as (select atttypid, atttypmod, 0
   union all select typbasetype, typtypmod, depth + 1 from chain join pg_type t on t.oid = type where typtype = 'd')
  select json_agg(json_build_object('sql', format_type(type, modifier), 'isBuiltIn', type < 16384) order by depth) from chain),
 'collation', (select nullif(attcollation, typcollation)::regcollation::text from pg_type where oid = atttypid),
 'generation', (select format('generated always as (%s) %s', pg_get_expr(adbin, adrelid), case attgenerated when 's' then 'stored' end)
  from pg_attrdef where adrelid = rel and adnum = attnum and attgenerated <> ''))::text as item
 from tree join pg_attribute on attrelid = rel where level = 0 and attnum > 0 and not attisdropped order by attnum`;

/** The table or a partition. `key`: null if the relation has rows of its own. `tablespace`: null for that of the database. */
const relationSchema = z.object({
  sql: z.string(),
  owner: z.string(),
  partitionOf: z.string().nullable(),
  key: z.string().nullable(),
  method: z.string().nullable(),
  tablespace: z.string().nullable(),
  isUnlogged: z.boolean(),
});
export type Relation = Readonly<z.infer<typeof relationSchema>>;

const relationsSql = `select rel::text as sql, pg_get_userbyid(relowner) as owner, pg_get_partkeydef(rel) as key,
 'partition of ' || parent::text || ' ' || pg_get_expr(relpartbound, rel) as "partitionOf", relpersistence = 'u' as "isUnlogged",
 (select quote_ident(amname) from pg_am where oid = relam) as method, (select spcname from pg_tablespace where oid = reltablespace) as tablespace
 from tree join pg_class c on c.oid = rel order by level, rel`;

/** Each partition follows its parent. */
export type Structure = {
  readonly root: Relation;
  readonly partitions: readonly Relation[];
  readonly columns: readonly Column[];
};

export const listLeaves = ({ root, partitions }: Structure): readonly Relation[] =>
  [root, ...partitions].filter(({ key }) => key === null);

/** Only a database in SQL_ASCII can send a text that is no UTF-8. */
export const isGarbled = (text: string): boolean => text.includes('\uFFFD');

export async function readStructure(source: Session): Promise<Structure> {
  const [root, ...partitions] = z.tuple([relationSchema], relationSchema).parse(await source.query(relationsSql));
  const columns = (await source.query(columnsSql)).map((row) => columnSchema.parse(JSON.parse(readText(row, 'item'))));
  const structure = { root, partitions, columns };
  if (isGarbled(JSON.stringify(structure)))
    throw new OperationalError('the table’s definition is no UTF-8. Use pg_dump with cfha backup restore --temporary');
  const leaves = listLeaves(structure);
  if (leaves.length > 0 && leaves.every(({ isUnlogged }) => isUnlogged))
    throw new OperationalError('the table was unlogged, so neither a backup nor the WAL has its rows');
  return structure;
}
