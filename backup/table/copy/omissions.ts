// Lists what belonged to a table, and is never restored with it: whatever would tie the copy to the live data, or act
// on them.
import * as z from 'zod';
import { readCount } from '../../../lib/postgres/client/row.ts';
import { queryObjects, type Servers } from '../sessions.ts';
import { formatGrantSql, formatGrantsSql, formatIndexSql, formatOptionsSql, policySql } from '../catalog/statements.ts';
import { formatSchemasSql } from '../catalog/expressions.ts';
import type { Omission } from './paste.ts';

/**
 * `bases`: the table, its partitions, and the views on them. Views can form a circle. `dependents`: all that uses one
 * of these.
 */
const dependentsSql = `with recursive paths (rel, depth) as (select rel, 0 from tree
  union select ev_class::regclass, depth + 1 from paths join pg_depend on (refclassid, refobjid) = ('pg_class'::regclass, rel)
  join pg_rewrite r on (r.tableoid, r.oid) = (classid, objid) where ev_type = '1' and ev_class <> rel and depth < 100),
 bases as (select rel, max(depth) as depth from paths group by rel),
 dependents as (select classid, objid, max(depth) as depth from bases join pg_class c on c.oid = rel,
  lateral (values ('pg_class'::regclass, c.oid), ('pg_type'::regclass, reltype)) used (refclassid, refobjid) join pg_depend using (refclassid, refobjid)
  group by 1, 2)`;

const formatFiringSql = (state: string, object: string): string =>
  `'; alter table ' || rel::text || case ${state} when 'D' then ' disable ' when 'R' then ' enable replica ' when 'A' then ' enable always ' end || ${object}`;
const formatDependentSql = (catalog: string): string =>
  `dependents join ${catalog} o on (o.tableoid, o.oid) = (classid, objid)`;
const described = 'pg_describe_object(classid, objid, 0)';

// Each query returns these columns. `is_foreign`: the statement is wrong while the object `id` exists in the live
// database.
const columns = 'depth, id, is_foreign, what, sql, expression';

const invalidIndexes = `select 0, indexrelid, false, format('the invalid index %s', indexrelid::regclass), ${formatIndexSql('indexrelid', 'rel')}, concat(indexprs, indpred)
 from tree join pg_index on indrelid = rel where not indisvalid`;

const foreignKeys = `select distinct 0, k.oid, conrelid not in (select rel from tree), format('foreign key %I of %s: %s', conname, conrelid::regclass, definition),
 format('alter table %s add constraint %I %s', conrelid::regclass, conname, definition), null
 from tree join pg_constraint k on rel in (conrelid, confrelid), pg_get_constraintdef(k.oid) definition
 where contype = 'f' and (conparentid = 0 or level = 0 and rel = conrelid and conparentid not in (select oid from pg_constraint where conrelid = rel))`;

const functions = `select depth, objid, true, ${described}, case when prokind <> 'a' then concat_ws('; ',
  regexp_replace(pg_get_functiondef(objid), '^CREATE OR REPLACE', 'CREATE'), format('alter %s owner to %s', name, proowner::regrole),
  case when proacl is not null then format('revoke all on %s from public', name) end, ${formatGrantsSql('name', 'proacl', 'proowner')}) end,
 to_json(o) ->> 'prosqlbody' from ${formatDependentSql('pg_proc')}, concat('routine ', objid::regprocedure) name`;

const triggers = `select depth, t.oid, depth > 0, format('trigger %I: %s', tgname, pg_get_triggerdef(t.oid)),
 concat(pg_get_triggerdef(t.oid), ${formatFiringSql('tgenabled', "format('trigger %I', tgname)")}), tgqual::text
 from bases join pg_trigger t on tgrelid = rel where tgparentid = 0 and not tgisinternal`;

const partitionTriggers = `select 0, t.oid, false, format('the state of the trigger %I on %s', t.tgname, rel), format('alter table %s %s trigger %I', rel,
  case t.tgenabled when 'D' then 'disable' when 'R' then 'enable replica' when 'A' then 'enable always' else 'enable' end, t.tgname), null
 from tree join pg_trigger t on tgrelid = rel join pg_trigger p on p.oid = t.tgparentid where level > 0 and t.tgenabled <> p.tgenabled and t.tgconstraint = 0`;

/** A view reads its tables with the rights of its owner. */
const views = `select depth - 1, c.oid, true, name, concat_ws('; ',
  format('create %s as%s%s', name, rtrim(pg_get_viewdef(rel), ';'), case relkind when 'm' then ' with no data' end),
  format('alter %s ', name) || ${formatOptionsSql('reloptions')}, format('alter %s owner to %s', name, relowner::regrole),
  (select string_agg(pg_get_indexdef(indexrelid), '; ') from pg_index where indrelid = rel),
  (select string_agg(${formatGrantSql('rel', "format(' (%I)', attname)")}, '; ') from pg_attribute, aclexplode(attacl) where attrelid = rel),
  format('comment on %s is ', name) || quote_literal(obj_description(rel, 'pg_class')),
  ${formatGrantsSql('rel', 'relacl', 'relowner')}, case when relkind = 'm' and relispopulated then 'refresh ' || name end), ev_action::text
 from bases join pg_class c on c.oid = rel join pg_rewrite on ev_class = rel and ev_type = '1',
 concat(case relkind when 'm' then 'materialized ' end, 'view ', rel) name`;

const rules = `select depth, objid, rel not in (select rel from tree), ${described},
 concat(rtrim(pg_get_ruledef(objid), ';'), ${formatFiringSql('ev_enabled', "format('rule %I', rulename)")}), concat(ev_qual, ev_action)
 from ${formatDependentSql('pg_rewrite')}, cast(ev_class as regclass) rel where ev_type <> '1'`;

const otherPolicies = `select depth, objid, true, ${described}, ${policySql}, concat(polqual, polwithcheck)
 from ${formatDependentSql('pg_policy')} where polrelid not in (select rel from tree)`;

const statistics = `select depth, objid, true, ${described},
 format('%s; alter statistics %s.%I owner to %s', pg_get_statisticsobjdef(objid), stxnamespace::regnamespace, stxname, stxowner::regrole),
 to_json(o) ->> 'stxexprs' from ${formatDependentSql('pg_statistic_ext')}`;

/**
 * Lists of columns and row filters exist from PostgreSQL 15 on. From 19 on, a publication of all tables has entries for
 * its exceptions.
 */
const publications = `select depth, objid, true, ${described}, case when not puballtables then concat(format('alter publication %I add table only %s', pubname, prrelid::regclass),
  (select ' (' || string_agg(quote_ident(attname), ', ' order by attnum) || ')' from pg_attribute where attrelid = prrelid and to_jsonb(o) -> 'prattrs' @> to_jsonb(attnum)),
  (select ' where (' || (to_json(t) ->> 'rowfilter') || ')' from pg_publication_tables t
   where t.pubname = p.pubname and format('%I.%I', schemaname, tablename) = prrelid::regclass::text)) end, null
 from ${formatDependentSql('pg_publication_rel')} join pg_publication p on p.oid = prpubid`;

const otherDependents = `select depth, objid, true, ${described}, null, null from dependents where classid <> all
 ('{pg_class, pg_type, pg_attrdef, pg_constraint, pg_trigger, pg_proc, pg_rewrite, pg_policy, pg_statistic_ext, pg_publication_rel}'::regclass[])`;

const linkSql = `case when relispartition then format('alter table %s attach partition %s %s', inhparent::regclass, inhrelid::regclass, pg_get_expr(relpartbound, inhrelid))
 else format('alter table %s inherit %s', inhrelid::regclass, inhparent::regclass) end`;

const parents = `select 0, c.oid, true, concat_ws(' ', 'the link to the parent table', inhparent::regclass, pg_get_expr(relpartbound, rel)), ${linkSql}, null
 from tree join pg_inherits on inhrelid = rel join pg_class c on c.oid = rel where level = 0`;

export const childrenSql = `select 0, c.oid, true, format('the child table %s, and its rows', inhrelid::regclass), ${linkSql}, null
 from tree join pg_inherits on inhparent = rel join pg_class c on c.oid = inhrelid where inhrelid not in (select rel from tree)`;

const typeLinks = `select 0, c.oid, false, format('the link to the type %s', reloftype::regtype), format('alter table %s of %s', rel, reloftype::regtype), null
 from tree join pg_class c on c.oid = rel where reloftype <> 0`;

const unloggedRows = `select 0, c.oid, false, format('the rows of the unlogged partition %s', rel), null, null
 from tree join pg_class c on c.oid = rel where relpersistence = 'u' and relkind = 'r'`;

const unloggedPositions = `select 0, c.oid, false, format('the position of the unlogged sequence %s, which now continues after the remaining rows', part),
 format('alter sequence %s set unlogged', part), null from parts join pg_class c on c.oid = part where relpersistence = 'u' and relkind = 'S'`;

/**
 * Before PostgreSQL 16, a partition can generate a column that its table does not. From then on, it can have another
 * expression.
 */
const partitionGenerations = `select 0, d.oid, false, format('the expression of the generated column %s.%I: %s', rel, attname, pg_get_expr(adbin, rel)), null, null
 from tree join pg_attribute a on attrelid = rel and attgenerated <> '' join pg_attrdef d on (adrelid, adnum) = (rel, attnum)
 where level > 0 and pg_get_expr(adbin, rel) is distinct from (select pg_get_expr(p.adbin, p.adrelid) from tree root
  join pg_attribute r on (r.attrelid, r.attname) = (root.rel, a.attname) join pg_attrdef p on (p.adrelid, p.adnum) = (root.rel, r.attnum) where root.level = 0)`;

const otherColumns = `select 0, attrelid, true, format('the column %s.%I, which has the row type of the table', attrelid::regclass, attname), null, null
 from tree join pg_type t on typrelid = rel join pg_attribute on atttypid in (t.oid, typarray) where attrelid not in (select rel from bases)`;

/** The defaults of the views, and those of other tables that use a sequence of this one. */
const otherDefaults = `select 100, d.oid, true, format('the default of %s.%I', adrelid::regclass, attname),
 format('alter table only %s alter %I set default %s', adrelid::regclass, attname, pg_get_expr(adbin, adrelid)), adbin::text
 from pg_attrdef d join pg_attribute on (attrelid, attnum) = (adrelid, adnum) where adrelid not in (select rel from tree)
 and (adrelid in (select rel from bases) or (d.tableoid, d.oid) in (select classid, objid from parts join pg_depend on (refclassid, refobjid) = ('pg_class'::regclass, part)))`;

const labels = `select 0, rel::oid, false, format('the security labels of %s', rel),
 string_agg(format('security label for %I on %s %s is %L', provider, regexp_replace(type, '^table ', ''), identity, label), '; '), null
 from tree join pg_seclabel on objoid = rel and classoid = 'pg_class'::regclass, pg_identify_object(classoid, objoid, objsubid) group by rel`;

/** In an order in which the statements can run. */
const kinds = [
  invalidIndexes,
  typeLinks,
  foreignKeys,
  parents,
  childrenSql,
  functions,
  triggers,
  partitionTriggers,
  views,
  rules,
  otherPolicies,
  statistics,
  publications,
  labels,
  unloggedRows,
  unloggedPositions,
  partitionGenerations,
  otherColumns,
  otherDefaults,
  otherDependents,
];

const omissionsSql = `${dependentsSql} select id::int8, is_foreign as "isForeign", what, sql, ${formatSchemasSql('expression')} as schemas
 from (${kinds.map((kind, n) => `select ${n} as step, * from (${kind}) kind (${columns})`).join(' union all ')}) omissions order by depth, step, id, what`;

const omissionsSchema = z.array(
  z.object({
    id: z.number(),
    isForeign: z.boolean(),
    what: z.string(),
    sql: z.string().nullable(),
    schemas: z.array(z.string()),
  }),
);

/** The descriptions have the names from before `rename`, and the statements have the new ones. */
export async function listOmissions(
  { source, live }: Servers,
  rename: () => Promise<void>,
): Promise<readonly Omission[]> {
  const before = omissionsSchema.parse(await queryObjects(source, omissionsSql));
  await rename();
  const after = omissionsSchema.parse(await queryObjects(source, omissionsSql));
  const rows = await live.query('select distinct objid from pg_depend where objid = any ($1)', [
    after.map(({ id }) => id),
  ]);
  const existing = new Set(rows.map((row) => readCount(row, 'objid')));
  return after.map(({ id, isForeign, what, sql, schemas }, n) => ({
    what: before[n]?.what ?? what,
    sql: sql === null || (isForeign && existing.has(id)) ? undefined : sql,
    schemas,
  }));
}
