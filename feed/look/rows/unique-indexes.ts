// Selects the unique indexes in which the rows of two regions may collide.
import { migrationsTable } from '../../rules/desired/manageiq.ts';

/**
 * The condition that the column `a` has other values in each region: it is an ID, refers to one, or is random. ManageIQ
 * declares no foreign keys and stores its GUIDs as text, so there the column's name decides.
 */
const isRegionalSql = `a.attname = 'id' and a.atttypid in ('int4'::regtype, 'int8'::regtype) or a.atttypid = 'uuid'::regtype
 or a.atttypid = 'int8'::regtype and exists (select from pg_constraint f join pg_attribute target on target.attrelid = f.confrelid
  where f.conrelid = c.oid and f.conkey = array[a.attnum] and f.confkey = array[target.attnum] and target.attname = 'id')
 or to_regclass('public.${migrationsTable}') is not null
  and (a.attname in ('guid', 'url_secret') or a.attname ~ '_id$' and a.atttypid = 'int8'::regtype)`;

/** A JSON object with the names of the indexes, by table. */
export const collidingIndexesSql = `(select coalesce(json_object_agg(name, indexes), '{}') from (
 select c.relname as name, json_agg(x.relname) as indexes from pg_index i join pg_class c on c.oid = i.indrelid join pg_class x on x.oid = i.indexrelid
 where c.relnamespace = 'public'::regnamespace and i.indisunique and not exists (select from pg_attribute a
  where a.attrelid = c.oid and a.attnum = any (i.indkey[0:i.indnkeyatts - 1]) and (${isRegionalSql})) group by c.relname) u)`;
