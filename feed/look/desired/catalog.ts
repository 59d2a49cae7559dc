// Reads a region's publications, the hierarchy of its tables, and the rights of the subscription's role.
import * as z from 'zod';
import type { Session } from '../../../lib/postgres/client/session.ts';
import { recordOf } from '../../../lib/record-schema.ts';
import { migrationsTable } from '../../rules/desired/manageiq.ts';
import type { FeedSetup } from '../../rules/desired/setup.ts';
import { isFeedTableSql, optional, parseFactsRow, tableNameSql } from '../table-facts.ts';
import { creationComment } from '../../../meta/feed/marks.ts';

const manageIqOwnerOidSql = `(select relowner from pg_class where oid = to_regclass('public.${migrationsTable}'))`;

export const manageIqOwnerSql = `(select json_build_object('name', rolname, 'isSuperuser', rolsuper)
 from pg_roles where oid = ${manageIqOwnerOidSql})`;

export const manageIqOwnerSchema = optional(z.object({ name: z.string(), isSuperuser: z.boolean() }));

// The policies of the table `t` that apply to a SELECT of the role `reader`.
const policiesSql = `select from pg_policy where polrelid = t.oid and polcmd in ('r', '*')
 and exists (select from unnest(polroles) grantee where grantee = 0 or pg_has_role(reader, grantee, 'USAGE'))`;

const mayHideRowsSql = `t.relrowsecurity and not exists (select from pg_roles where oid = reader
  and (rolsuper or rolbypassrls or pg_has_role(reader, t.relowner, 'USAGE') and not t.relforcerowsecurity))
 and (exists (${policiesSql} and not polpermissive) or not exists (${policiesSql} and pg_get_expr(polqual, polrelid) = 'true'))`;

const catalogSql = `(select coalesce(json_agg(json_build_object(
 'name', t.relname, 'isPartition', t.relispartition, 'isPartitioned', t.relkind = 'p', 'mayHideRows', ${mayHideRowsSql},
 'isReadable', coalesce(has_table_privilege(reader, t.oid, 'SELECT') and has_schema_privilege(reader, 'public', 'USAGE'), false),
 'ancestors', array(select c.relname from lineage l join pg_class c on c.oid = l.ancestor
  where l.child = t.oid and ${isFeedTableSql} order by l.depth, c.relname),
 'outerPartitions', array(select c.oid::regclass::text from pg_inherits i join pg_class c on c.oid = i.inhrelid
  where i.inhparent = t.oid and c.relispartition and not (${isFeedTableSql}))) order by t.relname), '[]')
 from (select * from pg_class c where ${isFeedTableSql}) t)`;

// Row filters, column lists and published schemas exist since PostgreSQL 15, so the query names none of their catalog
// columns directly. The entries of a publication for all tables are its exceptions, since PostgreSQL 19.
const publicationsSql = `(select coalesce(json_agg(json_build_object(
 'name', pubname, 'truncates', pubtruncate, 'sendsAllChanges', pubinsert and pubupdate and pubdelete,
 'isOwned', pg_has_role(pubowner, 'USAGE'), 'isCreatedByCfha', coalesce(obj_description(p.oid, 'pg_publication') = $2, false),
 'isWholesale', puballtables or exists (select from pg_depend where classid = to_regclass('pg_catalog.pg_publication_namespace')
  and refclassid = 'pg_publication'::regclass and refobjid = p.oid),
 'entries', array(select c.relname from pg_publication_rel r join pg_class c on c.oid = r.prrelid where r.prpubid = p.oid and not puballtables and ${isFeedTableSql}),
 'outerEntries', array(select ${tableNameSql} from pg_publication_rel r join pg_class c on c.oid = r.prrelid
  where r.prpubid = p.oid and not puballtables and c.relkind = 'r' and not (${isFeedTableSql})),
 'tables', (select coalesce(json_object_agg(tablename, json_build_object('filter', to_jsonb(t)->'rowfilter',
   'columns', (select to_jsonb(t)->'attnames' from pg_publication_rel r where r.prpubid = p.oid
    and r.prrelid = to_regclass(format('public.%I', tablename)) and to_jsonb(r)->>'prattrs' is not null)) order by tablename), '{}')
  from pg_publication_tables t where t.pubname = p.pubname and t.schemaname = 'public'))), '[]') from pg_publication p)`;

const readsNewTablesSql = `coalesce(pg_has_role(reader, ${manageIqOwnerOidSql}, 'USAGE'), false)
 or exists (select from pg_default_acl d, aclexplode(d.defaclacl) a where d.defaclrole = ${manageIqOwnerOidSql} and d.defaclobjtype = 'r'
  and d.defaclnamespace in (0, 'public'::regnamespace::oid) and a.grantee = reader and a.privilege_type = 'SELECT')`;

// $1: the subscription's role, which may not exist yet. $2: the SQL comment on objects that cfha has created.
const factsSql = `with recursive lineage (child, ancestor, depth) as (select inhrelid, inhparent, 1 from pg_inherits
  union select child, inhparent, depth + 1 from lineage join pg_inherits on inhrelid = ancestor)
 select json_build_object('catalog', ${catalogSql}, 'publications', ${publicationsSql},
  'manageIq', ${manageIqOwnerSql}, 'readsNewTables', ${readsNewTablesSql})::text as facts
 from (select (select oid from pg_roles where rolname = $1) as reader) login`;

const names = z.array(z.string());
const partSchema = z.object({ filter: optional(z.string()), columns: optional(names) });

const factsSchema = z.object({
  catalog: z.array(
    z.object({
      name: z.string(),
      ancestors: names,
      isPartition: z.boolean(),
      isPartitioned: z.boolean(),
      outerPartitions: names,
      isReadable: z.boolean(),
      mayHideRows: z.boolean(),
    }),
  ),
  publications: z.array(
    z.object({
      name: z.string(),
      tables: recordOf(partSchema).transform((tables) => new Map(Object.entries(tables))),
      entries: names,
      outerEntries: names,
      isWholesale: z.boolean(),
      sendsAllChanges: z.boolean(),
      truncates: z.boolean(),
      isOwned: z.boolean(),
      isCreatedByCfha: z.boolean(),
    }),
  ),
  manageIq: manageIqOwnerSchema,
  readsNewTables: z.boolean(),
});

type CatalogFacts = Pick<FeedSetup, 'catalog' | 'publications' | 'manageIq' | 'readsNewTables'>;

export async function readCatalogFacts(region: Session, reader: string): Promise<CatalogFacts> {
  // The planner overestimates this query, and compiling it would take longer than running it.
  await region.query('set jit = off');
  return parseFactsRow(await region.query(factsSql, [reader, creationComment]), factsSchema);
}
