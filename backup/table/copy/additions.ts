// Reads from the restored server the statements that complete a loaded table: sequences, defaults, constraints, indexes and access rights.
import { readBoolean, readCount, readText } from '../../../lib/postgres/client/row.ts';
import type { Session } from '../../../lib/postgres/client/session.ts';
import type { OwnerStatement } from './as-owner.ts';

export type Addition = OwnerStatement & { readonly what: string; readonly isOfPartition: boolean };

const columns = 'tree join pg_attribute a on attrelid = rel and attnum > 0 and not attisdropped';
const formatRoleSql = (oid: string): string => `case ${oid} when 0 then 'public' else ${oid}::regrole::text end`;

/** From PostgreSQL 18 on, NOT NULL is a constraint with a name. One statement for all columns reads the table only once. */
const notNull = `select level, format('NOT NULL in %s', rel), format('alter table %s %s', rel, string_agg(
  coalesce('add constraint ' || quote_ident(conname) || ' ' || pg_get_constraintdef(k.oid), format('alter %I set not null', attname)), ', '))
 from ${columns} left join pg_constraint k on conrelid = rel and contype = 'n' and conkey[1] = attnum
 where attnotnull and (level = 0 or coalesce(coninhcount, 0) = 0) group by rel, level`;

const positionFunctionSql = `create function pg_temp.format_setval(sequence regclass, out statement text) language plpgsql as $$ begin
 execute format('select format(''select setval(%%L, %%L, %%L)'', $1, last_value, is_called) from %s', sequence) into statement using sequence; end $$`;

const sequences = `select level, format('sequence %s', sequence), case deptype
  when 'i' then format('alter table %s alter %I add generated %s as identity (sequence name %s %s); ',
   rel, attname, case attidentity when 'a' then 'always' else 'by default' end, sequence, options)
  else format('create sequence %s as %s %s owned by %s.%I; ', sequence, seqtypid::regtype, options, rel, attname)
 end || pg_temp.format_setval(sequence)
 from ${columns} join pg_depend on (refobjid, refobjsubid) = (rel, attnum) and classid = 'pg_class'::regclass and refclassid = classid
 join pg_sequence on seqrelid = objid, cast(seqrelid as regclass) sequence,
 format('increment %s minvalue %s maxvalue %s start %s cache %s %s', seqincrement, seqmin, seqmax, seqstart, seqcache, case when seqcycle then 'cycle' end) options`;

const defaults = `select level, format('the default of %s.%I', rel, attname), format('alter table only %s alter %I set default %s', rel, attname, pg_get_expr(adbin, rel))
 from ${columns} join pg_attrdef on (adrelid, adnum) = (rel, attnum) where attgenerated = ''`;

const checks = `select level, format('constraint %I', conname), format('alter table %s add constraint %I %s', rel, conname, pg_get_constraintdef(k.oid))
 from tree join pg_constraint k on conrelid = rel where contype = 'c' and (level = 0 or coninhcount = 0)`;

/** Without ONLY, the index of a partitioned table adopts those of its partitions. */
const indexes = `select level, format('index %I', relname),
 format('set local default_tablespace = %L; ', coalesce((select spcname from pg_tablespace where oid = reltablespace and spcname in (table usable)), '')) ||
 case when k.oid is null then replace(pg_get_indexdef(c.oid), ' ON ONLY ' || rel::text, ' ON ' || rel::text)
  else format('alter table %s add constraint %I %s', rel, conname, pg_get_constraintdef(k.oid)) end ||
 case when indisreplident then format('; alter table %s replica identity using index %I', rel, relname) else '' end ||
 case when indisclustered then format('; alter table %s cluster on %I', rel, relname) else '' end
 from tree join pg_index on indrelid = rel and indisvalid join pg_class c on c.oid = indexrelid
 left join pg_constraint k on conindid = c.oid and contype in ('p', 'u', 'x')`;

const formatOptionsSql = (options: string, prefix = ''): string =>
  `'set (' || (select string_agg(format('${prefix}%I = %L', option_name, option_value), ', ') from pg_options_to_table(${options})) || ')'`;

const tableSettings = `select level, format('a setting of %s', rel), format('alter table %s ', rel) || setting
 from tree join pg_class c on c.oid = rel left join pg_class toast on toast.oid = c.reltoastrelid,
 unnest(array[${formatOptionsSql('c.reloptions')}, ${formatOptionsSql('toast.reloptions', 'toast.')},
  'replica identity ' || case c.relreplident when 'f' then 'full' when 'n' then 'nothing' end]) setting`;

/** The definition of a key lacks the options of its index. */
const indexSettings = `select level, format('a setting of the index %I', relname), format('alter index %s ', c.oid::regclass) || setting
 from tree join pg_index on indrelid = rel and indisvalid join pg_class c on c.oid = indexrelid, lateral (
  select ${formatOptionsSql('reloptions')} from pg_constraint where conindid = c.oid and contype in ('p', 'u')
  union all select format('alter %s set statistics %s', attnum, attstattarget) from pg_attribute
   where attrelid = c.oid and attstattarget >= 0 and indkey[attnum - 1] = 0) settings (setting)`;

/** PostgreSQL 13 lacks attcompression. */
const columnSettings = `select level, format('a setting of %s.%I', rel, attname), format('alter table only %s alter %I ', rel, attname) || setting
 from ${columns} join pg_type t on t.oid = atttypid, unnest(array[${formatOptionsSql('attoptions')}, 'set statistics ' || nullif(attstattarget, -1),
  'set storage ' || case nullif(attstorage, typstorage) when 'p' then 'plain' when 'e' then 'external' when 'm' then 'main' when 'x' then 'extended' end,
  'set compression ' || case to_json(a) ->> 'attcompression' when 'p' then 'pglz' when 'l' then 'lz4' end]) setting`;

/** All or none: without a restrictive policy, the others would show more rows than before. */
const policies = `select level, format('the policies of %s', rel), string_agg(concat(
  format('create policy %I on %s as ', polname, rel), case when polpermissive then 'permissive' else 'restrictive' end,
  ' for ', case polcmd when 'r' then 'select' when 'a' then 'insert' when 'w' then 'update' when 'd' then 'delete' else 'all' end,
  ' to ', (select string_agg(${formatRoleSql('one')}, ', ') from unnest(polroles) one),
  ' using (' || pg_get_expr(polqual, rel) || ')', ' with check (' || pg_get_expr(polwithcheck, rel) || ')'), '; ')
 from tree join pg_policy on polrelid = rel group by rel, level`;

const comments = `select level, format('the comment on %s', identity), format('comment on %s %s is %L', regexp_replace(type, '^table ', ''), identity, description)
 from (select level, 'pg_class'::regclass::oid, part::oid from parts
  union all select level, k.tableoid, k.oid from tree join pg_constraint k on conrelid = rel and contype not in ('f', 't')
  union all select level, p.tableoid, p.oid from tree join pg_policy p on polrelid = rel) objects (level, classoid, objoid)
 join pg_description using (classoid, objoid), pg_identify_object(classoid, objoid, objsubid)`;

const rowSecurity = `select level, 'row security', format('alter table %s ', rel) || verb || ' row level security'
 from tree join pg_class c on c.oid = rel, unnest(array[case when relrowsecurity then 'enable' end, case when relforcerowsecurity then 'force' end]) verb`;

const grants = `select level, format('the rights of %s on %s', ${formatRoleSql('grantee')}, part), string_agg(
  format('grant %s %s on %s to %s %s', privilege_type, list, part, ${formatRoleSql('grantee')}, case when is_grantable then 'with grant option' end), '; ')
 from parts join pg_class c on c.oid = part, lateral (select '', relacl
  union all select format('(%I)', attname), attacl from pg_attribute where attrelid = part and not attisdropped) rights (list, acl), aclexplode(acl)
 where grantee <> relowner group by level, part, grantee`;

/** The statements of `definitions` create objects, and those of `access` decide who may use them. */
export type Additions = Readonly<Record<'definitions' | 'access', readonly Addition[]>>;

/** Returns the statements in the order in which they must run. `tablespaces`: those that an index may use. */
export async function readAdditions(source: Session, tablespaces: readonly string[]): Promise<Additions> {
  await source.query(positionFunctionSql);
  const read = async (kinds: readonly string[]): Promise<readonly Addition[]> => {
    const selects = kinds.map(
      (kind, n) =>
        `select ${n} as step, ${String(kind !== rowSecurity)} as optional, * from (${kind}) kind (level, what, sql)`,
    );
    const sql = `with usable as (select unnest($1::name[]))
 select * from (${selects.join(' union all ')}) additions where sql is not null order by step, level desc, what`;
    return (await source.query(sql, [tablespaces])).map((row) => ({
      what: readText(row, 'what'),
      sql: readText(row, 'sql'),
      mayFail: readBoolean(row, 'optional'),
      isOfPartition: readCount(row, 'level') > 0,
    }));
  };
  const definitions = [
    notNull,
    sequences,
    defaults,
    checks,
    indexes,
    indexSettings,
    tableSettings,
    columnSettings,
    policies,
    comments,
  ];
  return { definitions: await read(definitions), access: await read([rowSecurity, grants]) };
}
