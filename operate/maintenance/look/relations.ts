// Estimates the bloat of tables and indexes from the system catalogs and PostgreSQL's statistics. No query scans a
// user's table or index, and none needs an extension.
import * as z from 'zod';
import { describeError } from '../../../lib/jobs/job.ts';
import { listDatabases, queryServer, withSession } from '../../../lib/jobs/server.ts';
import { readRebuiltIndexSizes } from '../index-records.ts';
import type { AgedObject, UnreadDatabase } from '../rules/advice.ts';
import { formatTablePatterns, minRelationBytes, type RelationFacts } from '../rules/tasks.ts';
import { queryInBatches } from './batches.ts';

// Relations with an ACCESS EXCLUSIVE lock, as during a schema migration, are omitted: pg_relation_size() would wait for
// that lock.
const lockedSql = `array(select relation from pg_locks where locktype = 'relation' and mode = 'AccessExclusiveLock'
 and database = (select oid from pg_database where datname = current_database()))`;

const userTablesSql = `pg_class t join pg_namespace n on n.oid = t.relnamespace and t.relkind in ('r', 'm') and t.relpersistence <> 't'
 and t.oid >= 16384 and nspname <> 'cfha_jobs' and t.oid <> all (${lockedSql})`;

// The size of a relation's first file, which has up to 1 GB. Unlike pg_relation_size(), this neither locks nor opens
// the relation, so it stays fast with hundreds of thousands. relpages would be outdated without autovacuum.
const buildFileSizeSql = (oid: string): string => `(pg_stat_file(pg_relation_filepath(${oid}), true)).size`;

const buildTableOptionSql = (name: string): string =>
  `(select option_value from pg_options_to_table(t.reloptions) where option_name = '${name}')`;

// Both row counts can be too low. The count of live tuples restarts at zero after a failover, and reltuples dates from
// the last VACUUM or ANALYZE. Using the larger of the two row counts avoids overstating the bloat.
const rowCountSql = 'greatest(t.reltuples, pg_stat_get_live_tuples(t.oid))';

// Large values are in the table's TOAST table, which has its own statistics and its own lock.
const toastColumnsSql = `coalesce(case when t.reltoastrelid <> all (${lockedSql}) then pg_relation_size(nullif(t.reltoastrelid, 0)) end, 0)::float8 as "toastBytes",
 greatest((select reltuples from pg_class where oid = t.reltoastrelid), pg_stat_get_live_tuples(t.reltoastrelid))::float8 as "toastRows",
 pg_stat_get_dead_tuples(t.reltoastrelid)::float8 as "toastDeadRows"`;

const tablesSql = `select nspname as schema, relname as name, t.oid, coalesce(pg_relation_size(t.oid), 0)::float8 as bytes,
 ${rowCountSql}::float8 as rows, pg_stat_get_dead_tuples(t.oid)::float8 as "deadRows",
 case when coalesce(${buildTableOptionSql('autovacuum_enabled')}::boolean, true)
 then coalesce(${buildTableOptionSql('autovacuum_vacuum_scale_factor')}, current_setting('autovacuum_vacuum_scale_factor'))::float8 end as share,
 ${toastColumnsSql}
 from ${userTablesSql}
 where relname ~ $1 or greatest(${buildFileSizeSql('t.oid')}, ${buildFileSizeSql('t.reltoastrelid')}) >= ${minRelationBytes.other}`;

// The column `estimate` is the expected bytes per row of a new index. A B-tree entry has an 8-byte header, its columns
// padded to a multiple of 8 bytes, and a 4-byte line pointer. A new index fills 90 % of each page. Indexes of exclusion
// constraints are omitted, because they cannot be rebuilt concurrently.
const indexesSql = `select nspname as schema, c.relname as name, c.oid, t.relname as table, coalesce(pg_relation_size(c.oid), 0)::float8 as bytes,
 (${rowCountSql} * case when indpred is null then 1 else greatest(c.reltuples, 0) / greatest(t.reltuples, 1) end)::float8 as rows,
 (select (12 + 8 * ceil(sum(coalesce(stawidth, nullif(attlen, -1), 32)) / 8.0)) / 0.89 from pg_attribute
  left join pg_statistic on not stainherit and starelid = case indkey[attnum - 1] when 0 then c.oid else t.oid end
  and staattnum = coalesce(nullif(indkey[attnum - 1], 0), attnum) where attrelid = c.oid)::float8 as estimate
 from ${userTablesSql} join pg_index on indrelid = t.oid join pg_class c on c.oid = indexrelid join pg_am a on a.oid = c.relam
 where amname = 'btree' and indisvalid and not indisexclusion and t.reltuples >= 0 and c.oid <> all (${lockedSql})
 and ${buildFileSizeSql('c.oid')} >= case when t.relname ~ $1 then ${minRelationBytes.listed} else ${minRelationBytes.other} end`;

/** The columns that the rows of `tablesSql` and `indexesSql` have in common. */
const relation = { schema: z.string(), name: z.string(), oid: z.number(), bytes: z.number(), rows: z.number() };
const toast = { toastBytes: z.number(), toastRows: z.number(), toastDeadRows: z.number() };
const tableFactsSchema = z.array(
  z.object({ ...relation, ...toast, deadRows: z.number(), share: z.number().nullable() }),
);
const indexFactsSchema = z.array(z.object({ ...relation, table: z.string(), estimate: z.number() }));

/**
 * Returns the sizes and row counts of the user tables and B-tree indexes that may need a task or advice, in all
 * databases. `patterns`: `maintenance.tables`. A database that cannot be read is listed in `unread`, and does not stop
 * the others.
 */
export async function measureRelations(
  data: string,
  patterns: readonly string[],
): Promise<RelationFacts & { readonly unread: readonly UnreadDatabase[] }> {
  const findRebuiltBytesPerRow = await readRebuiltIndexSizes(data);
  const values = [formatTablePatterns(patterns)];
  const found: RelationFacts[] = [];
  const unread: UnreadDatabase[] = [];
  for (const database of await listDatabases(data))
    await withSession({ data, database, settings: { lock_timeout: '1s' } }, async (session) => {
      const tables = tableFactsSchema.parse(await queryInBatches(session, tablesSql, values));
      const indexes = indexFactsSchema.parse(await queryInBatches(session, indexesSql, values));
      found.push({
        tables: tables.map(({ share, toastBytes, toastRows, toastDeadRows, ...table }) => ({
          ...table,
          database,
          autovacuumShare: share ?? Infinity,
          toast: { bytes: toastBytes, rows: toastRows, deadRows: toastDeadRows },
        })),
        indexes: indexes.map(({ estimate, ...index }) => ({
          ...index,
          database,
          freshBytesPerRow: findRebuiltBytesPerRow({ ...index, database }) ?? estimate,
        })),
      });
    }).catch((error: unknown) => unread.push({ database, why: describeError(error) }));
  return { tables: found.flatMap((one) => one.tables), indexes: found.flatMap((one) => one.indexes), unread };
}

const agedObjectsSql = `select 'database' as kind, datname::text as name, datname::text as database, greatest(age(datfrozenxid), mxid_age(datminmxid))::float8 as age from pg_database
  where datconnlimit <> -2
 union all select 'transaction', pid::text, datname, extract(epoch from now() - xact_start) from pg_stat_activity
  where backend_type = 'client backend' and xact_start is not null and coalesce(backend_xmin, backend_xid) is not null
 union all select 'prepared', gid, database, extract(epoch from now() - prepared) from pg_prepared_xacts
 union all select 'slot', slot_name, '', greatest(age(xmin), age(catalog_xmin), 0) from pg_replication_slots`;

const agedObjectsSchema = z.array(
  z.object({
    kind: z.enum(['database', 'transaction', 'prepared', 'slot']),
    name: z.string(),
    database: z.string(),
    age: z.number(),
  }),
);

/**
 * Returns all databases, open transactions and replication slots with their ages. Old ones hold back VACUUM or risk
 * wraparound.
 */
export async function listAgedObjects(data: string): Promise<readonly AgedObject[]> {
  return agedObjectsSchema.parse(await queryServer(data, agedObjectsSql));
}
