// Searches the primary's WAL for the DROP of a table: from the present back to the oldest backup, along the timeline's history.
import { join } from 'node:path';
import { setImmediate as yieldToSignals } from 'node:timers/promises';
import { readByteRange } from '../../../lib/host/files/bounded-read.ts';
import { OperationalError } from '../../../lib/host/processes/exec.ts';
import type { Job } from '../../../lib/jobs/job.ts';
import { queryServer } from '../../../lib/jobs/server.ts';
import { readCount, readLsn, requireRow } from '../../../lib/postgres/client/row.ts';
import type { Lsn } from '../../../lib/postgres/wal/lsn.ts';
import { nameSegmentAt } from '../../rules/coverage.ts';
import type { BackupStore } from '../../store.ts';
import { withTemporaryDirectory } from '../../work-directory.ts';
import { throttleProgress } from '../progress.ts';
import { parseCatalogCommit, type CatalogCommit } from './commit-record.ts';
import { createDropFilter, type NameKeys } from './drop-filter.ts';
import { createBackwardReader, startsAt } from './wal-records.ts';

const walSql = `select pg_current_wal_lsn()::text as lsn, current_setting('server_version_num')::int / 10000 as major,
 pg_size_bytes(current_setting('wal_segment_size'))::int as bytes`;

type Search = { readonly keys: NameKeys; readonly from: Lsn };

/** Yields the commits that may have dropped the table, the newest first. Only the data before such a commit show whether it has. */
export async function* findPossibleDrops(
  job: Job,
  store: BackupStore,
  { keys, from }: Search,
): AsyncGenerator<CatalogCommit> {
  const row = requireRow((await queryServer(job.settings.data, walSql))[0]);
  const [end, major, bytes] = [readLsn(row, 'lsn'), readCount(row, 'major'), readCount(row, 'bytes')];
  const [readRecords, mayDrop, progress] = [createBackwardReader(end), createDropFilter(keys), throttleProgress(job)];
  const size = BigInt(bytes);
  for (let start = ((end - 1n) / size) * size; start + size > from; start -= size) {
    await yieldToSignals(undefined, { signal: job.signal });
    const name = nameSegmentAt(store.lineage, start, bytes);
    progress(`  searching ${name}`);
    for (const record of readRecords(await readSegment(job, store, { name, start, bytes }), start)) {
      const commit = parseCatalogCommit(record, major);
      if (commit !== undefined && commit.lsn >= from && mayDrop(commit)) yield commit;
    }
  }
}

type Segment = { readonly name: string; readonly start: Lsn; readonly bytes: number };

async function readSegment(job: Job, { tool, lineage }: BackupStore, { name, start, bytes }: Segment): Promise<Buffer> {
  const readFrom = (folder: string): Buffer | undefined => {
    const content = readByteRange(join(folder, name), { from: 0, to: bytes });
    return content?.length === bytes && startsAt(content, start) ? content : undefined;
  };
  const segment =
    readFrom(join(job.settings.data, 'pg_wal')) ??
    (await withTemporaryDirectory(async (folder) =>
      (await tool.fetchWal(name, join(folder, name), lineage)) ? readFrom(folder) : undefined,
    ));
  if (segment === undefined)
    throw new OperationalError(
      `${name} is missing or damaged, and the later WAL has no DROP of that table. Name a time with --to, and see cfha backup check`,
    );
  return segment;
}
