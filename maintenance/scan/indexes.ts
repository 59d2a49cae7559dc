// Tests the key order of each B-tree index with amcheck. Checksums do not detect an index that was sorted with another version of a
// collation.
import { describeError, type Job } from '../../lib/jobs/job.ts';
import { lowerPriority, maxProgramHours } from '../../lib/jobs/programs.ts';
import { queryServer, withSession } from '../../lib/jobs/server.ts';
import { readSqlState } from '../../lib/postgres/client/failure.ts';
import { readCount, readText } from '../../lib/postgres/client/row.ts';
import { quoteIdentifier } from '../../lib/postgres/sql/quoting.ts';
import type { ScanResult } from './pages.ts';

const findAmcheckSql = `select nspname, pg_backend_pid() as pid from pg_extension, pg_namespace n where n.oid = extnamespace and extname = 'amcheck'`;
const indexesSql = `select c.oid, c.oid::regclass::text as name from pg_index, pg_class c, pg_am a
 where c.oid = indexrelid and a.oid = relam and amname = 'btree' and relkind = 'i' and relpersistence = 'p' and indisvalid order by relpages`;

/** The SQLSTATE codes that indicate damage: data_corrupted, index_corrupted, io_error and undefined_file. */
const damageSqlStates: readonly unknown[] = ['XX001', 'XX002', '58030', '58P01'];

export function scanIndexes(job: Job, database: string): Promise<ScanResult> {
  const { data } = job.settings;
  return withSession({ data, database, timeoutMs: maxProgramHours * 3_600_000 }, async ({ query }) => {
    const [extension] = await query(findAmcheckSql);
    if (extension === undefined)
      return {
        damage: [],
        skipped:
          database === 'postgres'
            ? []
            : [`the order of the indexes of ${database}: add amcheck to this database’s extensions in the region file`],
      };
    const pid = readCount(extension, 'pid');
    await lowerPriority(job, pid);
    // The cast to regclass, the exact argument type of bt_index_check, ensures that amcheck's function is called, and not an overload that
    // another role has created. For an index that was dropped meanwhile, the query returns no row.
    const sql = `select ${quoteIdentifier(readText(extension, 'nspname'))}.bt_index_check(oid::regclass) from pg_class where oid = $1`;
    const found = { damage: [] as string[], skipped: [] as string[] };
    const cancel = () => void queryServer(data, 'select pg_cancel_backend($1)', [pid]).catch(() => undefined);
    for (const index of await query(indexesSql)) {
      job.signal.throwIfAborted();
      job.signal.addEventListener('abort', cancel);
      await query(sql, [index['oid']]).catch((error: unknown) => {
        const state = readSqlState(error);
        if (state === undefined) throw error;
        // A recovery conflict can cancel the query. The index then counts as skipped, and the next scan tests it.
        found[damageSqlStates.includes(state) ? 'damage' : 'skipped'].push(
          `${database}.${readText(index, 'name')}: ${describeError(error)}`,
        );
      });
      job.signal.removeEventListener('abort', cancel);
    }
    return { ...found, isIncomplete: found.skipped.length > 0 };
  });
}
