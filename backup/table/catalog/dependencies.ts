// Compares the types, functions, collations, roles and other tables that a table used with those that have the same
// names in the live database.
import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod';
import { queryObjects, type Servers } from '../sessions.ts';

/**
 * Returns the SQL for the key of an object on the restored server: its catalog, its OID, and the number of a column.
 */
export const formatKeySql = (catalog: string, oid: string, column = '0'): string =>
  `concat_ws('/', ${catalog}::regclass, ${oid}::oid, ${column})`;

/** pg_depend lacks the ways from a type to its fields and checks, from a column to its table, and to roles. */
const edgesSql = `with recursive own (class, id, sub) as (
  select 'pg_class'::regclass::oid, part::oid, 0 from parts
  union all select 'pg_class'::regclass, rel, attnum from tree join pg_attribute on attrelid = rel and attnum > 0
  union all select d.tableoid, d.oid, 0 from tree join pg_attrdef d on adrelid = rel
  union all select k.tableoid, k.oid, 0 from tree join pg_constraint k on conrelid = rel and contype in ('c', 'x')
  union all select p.tableoid, p.oid, 0 from tree join pg_policy p on polrelid = rel),
 edges (origin, class, id, sub) as (select '', * from own
  union select ${formatKeySql('e.class', 'e.id', 'e.sub')}, used.* from edges e, lateral (
   select refclassid, refobjid, refobjsubid from pg_depend where (classid, objid, objsubid) = (e.class, e.id, e.sub)
   union all select e.class, e.id, 0 where e.sub <> 0
   union all select 'pg_class'::regclass, attrelid, attnum from pg_type t join pg_attribute on attrelid = typrelid and attnum > 0
    where (t.tableoid, t.oid) = (e.class, e.id)
   union all select k.tableoid, k.oid, 0 from pg_constraint k where e.class = 'pg_type'::regclass and contypid = e.id
   union all select refclassid, refobjid, 0 from pg_shdepend where e.origin = '' and e.sub = 0 and (classid, objid) = (e.class, e.id)
    and dbid = (select oid from pg_database where datname = current_database())) used (class, id, sub)
  where used.sub <> 0 or used.class <> 'pg_class'::regclass or used.id not in (select part::oid from parts))
 select origin, ${formatKeySql('class', 'id', 'sub')} as target, id::int8 as oid from edges where origin <> ''`;
const edgeSchema = z.object({ origin: z.string(), target: z.string(), oid: z.number() });

/**
 * `layout` decides how the text of a value is read. `behaviour`: the rest of the definition. A table or a role is the
 * same only if its OID is. `labels`: those of an enum.
 */
const definitionSchema = z.object({
  key: z.string(),
  name: z.string(),
  kind: z.string(),
  identity: z.string(),
  layout: z.string().nullable(),
  behaviour: z.string().nullable(),
  labels: z.array(z.string()),
});
type Definition = z.infer<typeof definitionSchema>;

const typesSql = `select tableoid, oid, typname, case typtype when 'e' then 'an enum'
  when 'd' then 'a domain of ' || format_type(typbasetype, typtypmod)
  when 'r' then 'a range of ' || (select rngsubtype::regtype::text from pg_range where rngtypid = t.oid)
  when 'c' then (select concat('(', string_agg(format('%I %s', attname, format_type(atttypid, atttypmod)), ', ' order by attnum), ')')
   from pg_attribute where attrelid = typrelid and attnum > 0 and not attisdropped)
  else 'read by ' || typinput::text end,
 row(typnotnull, pg_get_expr(typdefaultbin, 0), typcollation::regcollation,
  array(select pg_get_constraintdef(k.oid) collate "C" from pg_constraint k where contypid = t.oid order by 1),
  array(select attcollation::regcollation from pg_attribute where attrelid = typrelid and attnum > 0 and not attisdropped order by attnum))::text
 from pg_type t`;

/** The columns of pg_collation depend on the version. */
const definitionsSql = `select ${formatKeySql('class', 'id')} as key, objects.name, type as kind, identity, layout, behaviour,
 array(select enumlabel from pg_enum where class = 'pg_type'::regclass and enumtypid = id order by enumsortorder) as labels
 from (${typesSql}
  union all select tableoid, oid, proname, null, case prokind when 'a' then oid::text else pg_get_functiondef(oid) end from pg_proc
  union all select tableoid, oid, oprname, null, oprcode::regprocedure::text from pg_operator
  union all select tableoid, oid, collname, null, (to_jsonb(c) - '{oid, collnamespace, collowner, collversion}'::text[])::text from pg_collation c
  union all select tableoid, oid, cfgname, null,
   array(select (maptokentype, mapdict::regdictionary) from pg_ts_config_map where mapcfg = c.oid order by maptokentype, mapseqno)::text from pg_ts_config c
  union all select tableoid, oid, relname, null, coalesce(pg_get_viewdef(oid), oid::text) from pg_class where relkind <> 'c'
  union all select tableoid, oid, rolname, null, oid::text from pg_authid) objects (class, id, name, layout, behaviour),
 pg_identify_object(class, id, 0)`;

/** `misreads`: the text of a value would now mean something else. */
export type Change = { readonly says: string; readonly misreads: boolean };

export type Dependencies = {
  readonly changes: readonly Change[];
  /** Returns the changes of these objects, and of all that they use. */
  readonly findChanges: (keys: readonly string[]) => readonly Change[];
};

export async function compareDependencies({ source, live }: Servers): Promise<Dependencies> {
  const edges = edgeSchema.array().parse(await queryObjects(source, edgesSql));
  const targets = new Set(edges.map(({ target }) => target));
  const oids = new Set(edges.map(({ oid }) => oid));
  const used = definitionSchema
    .array()
    .parse(await queryObjects(source, `${definitionsSql} where id = any ($1)`, [[...oids]]))
    .filter(({ key }) => targets.has(key));
  const present = definitionSchema
    .array()
    .parse(await queryObjects(live, `${definitionsSql} where objects.name = any ($1)`, [used.map(({ name }) => name)]));
  const changes = new Map<string, Change>();
  for (const was of used) {
    const change = findChange(
      was,
      present.find((is) => getCatalog(is) === getCatalog(was) && is.identity === was.identity),
    );
    if (change !== undefined) changes.set(was.key, change);
  }
  const byOrigin = Map.groupBy(edges, ({ origin }) => origin);
  return {
    changes: [...changes.values()],
    findChanges: (keys) => {
      const reached = new Set(keys);
      for (const key of reached) for (const { target } of byOrigin.get(key) ?? []) reached.add(target);
      return [...reached].flatMap((key) => changes.get(key) ?? []);
    },
  };
}

const getCatalog = ({ key }: Definition): string => key.slice(0, key.indexOf('/'));

function findChange(was: Definition, is: Definition | undefined): Change | undefined {
  const name = `the ${was.kind} ${was.identity}`;
  // Any other missing object lets a statement fail, or changes what an expression calls.
  if (is === undefined) return was.kind === 'collation' ? { says: `${name} is missing`, misreads: false } : undefined;
  if (is.layout !== was.layout)
    return { says: `${name} was ${String(was.layout)}, and is now ${String(is.layout)}`, misreads: true };
  // A new label changes no comparison of the former ones.
  const keptLabels = is.labels.filter((label) => was.labels.includes(label));
  if (!isDeepStrictEqual(keptLabels, was.labels))
    return {
      says: `${name} had the labels ${was.labels.join(', ')}, and now has ${is.labels.join(', ')}`,
      misreads: false,
    };
  return is.behaviour === was.behaviour ? undefined : { says: `${name} has been changed or replaced`, misreads: false };
}
