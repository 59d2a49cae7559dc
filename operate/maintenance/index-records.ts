// Records the index rebuilds in the table cfha_jobs.indexes of the database `postgres`: unfinished rebuilds, and each
// index's bytes per row after its rebuild. The records are replicated, so a new primary has them too.
import * as z from 'zod';
import { describeError } from '../../lib/jobs/job.ts';
import { formatCreateTableSql, queryServer, readJobTable, withSession } from '../../lib/jobs/server.ts';
import { readCount, readText, requireRow } from '../../lib/postgres/client/row.ts';
import type { Session } from '../../lib/postgres/client/session.ts';
import { emptyIndexBytes, quoteRelation, type Relation } from './rules/tasks.ts';

/** The application_name of the session that runs a task. */
export const taskApplicationName = 'cfha maintenance';

/**
 * The lock_timeout of a task. The value exceeds any usual deadlock_timeout, so PostgreSQL has time to cancel an
 * autovacuum that blocks the task. While a task waits for a lock, it blocks no reader or writer.
 */
export const lockTimeout = '15s';

// `rebuilding`: the OID of the index's table. The value becomes null when the rebuild has finished or has been cleaned
// up. `spared`: the table's indexes that were invalid before the rebuild. cfha did not create those indexes, and does
// not drop them.
const createRecordsTableSql = formatCreateTableSql(
  'indexes (database text, name text, bytes_per_row float8, rebuilding oid, spared oid[], primary key (database, name))',
);

const recordsSchema = z.array(
  z.object({
    database: z.string(),
    name: z.string(),
    bytes_per_row: z.number().nullable(),
    rebuilding: z.number().nullable(),
    spared: z.string(),
  }),
);
const readIndexRecords = async (data: string) => recordsSchema.parse(await readJobTable(data, 'indexes'));

export async function listUnfinishedRebuilds(data: string): Promise<z.infer<typeof recordsSchema>> {
  return (await readIndexRecords(data)).filter(({ rebuilding }) => rebuilding !== null);
}

/** Returns a function that finds the bytes per row of an index after its last rebuild. */
export async function readRebuiltIndexSizes(data: string): Promise<(index: Relation) => number | undefined> {
  const sizes = new Map(
    (await readIndexRecords(data)).map(({ database, name, bytes_per_row: bytes }) => [database + name, bytes]),
  );
  return (index) => sizes.get(index.database + quoteRelation(index)) ?? undefined;
}

/**
 * Records in cfha_jobs.indexes that the rebuild of an index starts. The record precedes the rebuild in the WAL, so
 * every server with the invalid index of an interrupted rebuild also has the record. After a failover, the new primary
 * can therefore find and drop that index.
 */
export async function recordRebuildStart(data: string, index: Relation, { query }: Session): Promise<void> {
  const sql =
    'select indrelid, array(select indexrelid from pg_index where indrelid = i.indrelid and not indisvalid)::text as spared from pg_index i where indexrelid = $1';
  const { indrelid, spared } = requireRow((await query(sql, [index.oid]))[0]);
  await queryServer(data, createRecordsTableSql);
  await queryServer(
    data,
    'insert into cfha_jobs.indexes values ($1, $2, null, $3, $4) on conflict (database, name) do update set rebuilding = $3, spared = $4',
    [index.database, quoteRelation(index), indrelid, spared],
  );
}

/**
 * For an index with fewer rows than this, the bytes per row are not recorded: the partly filled last page would distort
 * the value.
 */
const minMeasuredRows = 1000;

/** Records the bytes per row of a rebuilt index, and returns the index's size in bytes. */
export async function recordRebuiltIndexSize(data: string, index: Relation, { query }: Session): Promise<number> {
  const [found] = await query(
    'select pg_relation_size(oid)::float8 as bytes, greatest(reltuples, 0) as rows from pg_class where oid = $1::regclass',
    [quoteRelation(index)],
  );
  const bytes = readCount(requireRow(found), 'bytes');
  const rows = readCount(requireRow(found), 'rows');
  await queryServer(
    data,
    'update cfha_jobs.indexes set bytes_per_row = $3, rebuilding = null where database = $1 and name = $2',
    [index.database, quoteRelation(index), rows < minMeasuredRows ? null : (bytes - emptyIndexBytes) / rows],
  );
  return bytes;
}

// https://www.postgresql.org/docs/current/sql-reindex.html#SQL-REINDEX-CONCURRENTLY
const leftoverIndexesSql = `select nspname, relname from pg_index join pg_class c on c.oid = indexrelid join pg_namespace n on n.oid = relnamespace
 where indrelid = $1 and not indisvalid and relname ~ '_cc(new|old)[0-9]*$' and indexrelid <> all ($2::oid[])`;

/** `dropped`: the names of the indexes. `failures`: by database, why an invalid index remains there. */
type Cleanup = { readonly dropped: readonly string[]; readonly failures: ReadonlyMap<string, string> };

/**
 * Drops the invalid indexes of interrupted rebuilds. An invalid index that stays would still be updated by every write.
 * The caller holds the lock that allows only one `cfha maintain-tables` on a node. So any session whose
 * application_name is `taskApplicationName` is left from a killed run, and this function terminates it.
 */
export async function dropLeftoverIndexes(
  data: string,
  run: (session: Session, sql: string) => Promise<void>,
): Promise<Cleanup> {
  await queryServer(
    data,
    'select pg_terminate_backend(pid) from pg_stat_activity where application_name = $1 and usename = current_user',
    [taskApplicationName],
  );
  const dropped: string[] = [];
  const failures = new Map<string, string>();
  for (const { database, name, rebuilding, spared } of await listUnfinishedRebuilds(data))
    try {
      // The record of a closed database stays, because the database may be opened again.
      const [found] = await queryServer(
        data,
        'select datallowconn from pg_database where datname = $1 and datconnlimit <> -2',
        [database],
      );
      if (failures.has(database) || found?.['datallowconn'] === false) continue;
      if (found !== undefined)
        await withSession({ data, database, settings: { lock_timeout: lockTimeout } }, async (session) => {
          for (const row of await session.query(leftoverIndexesSql, [rebuilding, spared])) {
            const index = quoteRelation({ schema: readText(row, 'nspname'), name: readText(row, 'relname') });
            await run(session, `drop index concurrently if exists ${index}`);
            dropped.push(index);
          }
        });
      await queryServer(data, forgetRebuildSql, [database, name]);
    } catch (error) {
      failures.set(database, describeError(error));
    }
  return { dropped, failures };
}

const forgetRebuildSql = 'update cfha_jobs.indexes set rebuilding = null where database = $1 and name = $2';
