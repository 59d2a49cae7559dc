// Tests the order of each B-tree with amcheck. Checksums miss an index that another version of a collation has sorted.
import { describeError, type Job } from '../../lib/jobs/job.ts';
import { lowerPriority, maxProgramHours } from '../../lib/jobs/programs.ts';
import { queryServer, withSession } from '../../lib/jobs/server.ts';
import { readSqlState } from '../../lib/postgres/client/failure.ts';
import { readCount, readText } from '../../lib/postgres/client/row.ts';
import { quoteIdentifier } from '../../lib/postgres/sql/quoting.ts';
import type { ScanResult } from './pages.ts';

const extensionSql = `select nspname, pg_backend_pid() as pid from pg_extension, pg_namespace n where n.oid = extnamespace and extname = 'amcheck'`;
const indexesSql = `select c.oid, c.oid::regclass::text as name from pg_index, pg_class c, pg_am a
 where c.oid = indexrelid and a.oid = relam and amname = 'btree' and relkind = 'i' and relpersistence = 'p' and indisvalid order by relpages`;

/** data_corrupted, index_corrupted, io_error and undefined_file. */
const damageStates: readonly unknown[] = ['XX001', 'XX002', '58030', '58P01'];

export function scanIndexes(job: Job, database: string): Promise<ScanResult> {
  const { data } = job.settings;
  return withSession({ data, database, timeoutMs: maxProgramHours * 3_600_000 }, async ({ query }) => {
    const [extension] = await query(extensionSql);
    if (extension === undefined)
      return {
        damage: [],
        skipped:
          database === 'postgres'
            ? []
            : [`the order of the indexes of ${database}: add amcheck to its extensions in the region file`],
      };
    const pid = readCount(extension, 'pid');
    await lowerPriority(job, pid);
    // The exact type of the argument excludes a function of another role with the same name. A dropped index has no row.
    const sql = `select ${quoteIdentifier(readText(extension, 'nspname'))}.bt_index_check(oid::regclass) from pg_class where oid = $1`;
    const found = { damage: [] as string[], skipped: [] as string[] };
    const cancel = () => void queryServer(data, 'select pg_cancel_backend($1)', [pid]).catch(() => undefined);
    for (const index of await query(indexesSql)) {
      job.signal.throwIfAborted();
      job.signal.addEventListener('abort', cancel);
      await query(sql, [index['oid']]).catch((error: unknown) => {
        const state = readSqlState(error);
        if (state === undefined) throw error;
        // Replay cancels a query that is in its way. The next scan tests that index.
        found[damageStates.includes(state) ? 'damage' : 'skipped'].push(
          `${database}.${readText(index, 'name')}: ${describeError(error)}`,
        );
      });
      job.signal.removeEventListener('abort', cancel);
    }
    return { ...found, isIncomplete: found.skipped.length > 0 };
  });
}
