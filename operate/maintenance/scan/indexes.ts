// Tests the key order of each B-tree index with amcheck. Checksums do not detect an index that was sorted with another
// version of a collation.
import { describeError, type Job } from '../../../lib/jobs/job.ts';
import { wasDropped, type DatabaseState } from '../../../lib/jobs/lost-files/databases.ts';
import { lowerPriority } from '../../../lib/jobs/programs.ts';
import { queryServer, withSession } from '../../../lib/jobs/server.ts';
import { describeSessionFailure, indicatesDamage, readSqlState } from '../../../lib/postgres/client/failure.ts';
import { readCount, readText, requireRow } from '../../../lib/postgres/client/row.ts';
import type { Row, Session } from '../../../lib/postgres/client/session.ts';
import { quoteIdentifier } from '../../../lib/postgres/sql/quoting.ts';
import { lockTimeout } from '../index-records.ts';
import { queryInBatches } from '../look/batches.ts';
import type { ScanResult } from './pages.ts';

const findAmcheckSql = `select nspname from pg_extension, pg_namespace n where n.oid = extnamespace and extname = 'amcheck'`;
const indexesSql = `select c.oid, c.oid::regclass::text as name from pg_index, pg_class c, pg_am a
 where c.oid = indexrelid and a.oid = relam and amname = 'btree' and relkind = 'i' and relpersistence = 'p' and indisvalid order by relpages desc`;

/** `waiting`: the indexes that are not tested yet, the next one last. `sql` tests one index. */
type IndexScan = {
  readonly database: string;
  readonly sql: string;
  readonly waiting: Row[];
  readonly found: { readonly damage: string[]; readonly skipped: string[]; crashedAt?: string };
};

/** A database that is dropped meanwhile does not fail the scan. */
export async function scanIndexes(job: Job, database: DatabaseState): Promise<ScanResult> {
  const result = await scanDatabase(job, database.name).catch((error: unknown): ScanResult => ({
    damage: [],
    skipped: [],
    failures: [describeError(error)],
  }));
  if (result.failures === undefined || result.damage.length > 0 || !(await wasDropped(job, database))) return result;
  return { damage: [], skipped: [`the indexes of ${database.name}, which was dropped`] };
}

async function scanDatabase(job: Job, database: string): Promise<ScanResult> {
  const { data } = job.settings;
  const scan = await withSession({ data, database }, (session) => prepareScan(session, database)).catch(
    (error: unknown) => {
      if (describeSessionFailure(error).kind !== 'refused') throw error;
      return [`the order of the indexes of ${database}: ${describeError(error)}`];
    },
  );
  if (Array.isArray(scan)) return { damage: [], skipped: scan };
  // The test of an index has no time limit, but must not wait for ever behind a lock, such as that of a prepared
  // transaction.
  const request = { data, database, timeoutMs: 0, settings: { lock_timeout: lockTimeout } };
  try {
    while (scan.waiting.length > 0 && scan.found.crashedAt === undefined)
      await withSession(request, (session) => checkIndexes(job, session, scan));
    return { ...scan.found, isIncomplete: scan.found.skipped.length > 0 };
  } catch (error) {
    return { ...scan.found, failures: [describeError(error)] };
  }
}

/** Lists the indexes of a database. Without amcheck, returns the messages for `skipped` instead. */
async function prepareScan(session: Session, database: string): Promise<IndexScan | string[]> {
  const [extension] = await session.query(findAmcheckSql);
  if (extension === undefined)
    return database === 'postgres'
      ? []
      : [`the order of the indexes of ${database}: add amcheck to this database’s extensions in the region file`];
  // The cast to regclass, the exact argument type of bt_index_check, ensures that amcheck's function is called, and not
  // an overload that another role has created. For an index that was dropped meanwhile, the query returns no row.
  const sql = `select ${quoteIdentifier(readText(extension, 'nspname'))}.bt_index_check(oid::regclass) from pg_class where oid = $1`;
  const waiting = [...(await queryInBatches(session, indexesSql))];
  return { database, sql, waiting, found: { damage: [], skipped: [] } };
}

/** A backend keeps every relation that it has opened in its memory, so a session tests only this many indexes. */
const indexesPerSession = 5000;

/**
 * Tests waiting indexes. Returns after the first error, because a conflict with recovery may have ended the session.
 */
async function checkIndexes(job: Job, { query }: Session, { database, sql, waiting, found }: IndexScan): Promise<void> {
  const pid = readCount(requireRow((await query('select pg_backend_pid() as pid'))[0]), 'pid');
  await lowerPriority(job, pid);
  const cancel = (): void =>
    void queryServer(job.settings.data, 'select pg_cancel_backend($1)', [pid]).catch((error: unknown) =>
      job.progress(`waiting for the test of the current index, which cannot be cancelled: ${describeError(error)}`),
    );
  for (let count = 0; count < indexesPerSession && waiting.length > 0; count++) {
    job.signal.throwIfAborted();
    const index = requireRow(waiting.pop());
    job.signal.addEventListener('abort', cancel);
    try {
      await query(sql, [index['oid']]);
    } catch (error) {
      const name = `${database}.${readText(index, 'name')}`;
      // A backend that ends in any orderly way sends an error first.
      if (readSqlState(error) === undefined) found.crashedAt = name;
      // An index that is skipped is tested by the next scan.
      const list = indicatesDamage(error) ? found.damage : found.skipped;
      list.push(`${name}: ${describeError(error)}`);
      return;
    } finally {
      job.signal.removeEventListener('abort', cancel);
    }
  }
}
