// Reads the commits that have changed a database's catalog from the primary's WAL: backwards, along the timeline's
// history.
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
import { createBackwardReader, startsAt } from './wal-records.ts';

const walSql = `select pg_current_wal_lsn()::text as lsn, current_setting('server_version_num')::int / 10000 as major,
 pg_size_bytes(current_setting('wal_segment_size'))::int as bytes`;

/** `before`: the start of a record; by default the end of the WAL. */
export type WalRange = { readonly databaseOid: number; readonly from: Lsn; readonly before?: Lsn };

/** Yields the commits of a range, the newest first. */
export async function* readCatalogCommits(
  job: Job,
  store: BackupStore,
  { databaseOid, from, before }: WalRange,
): AsyncGenerator<CatalogCommit> {
  const row = requireRow((await queryServer(job.settings.data, walSql))[0]);
  const end = before ?? readLsn(row, 'lsn');
  const major = readCount(row, 'major');
  const bytes = readCount(row, 'bytes');
  const readRecords = createBackwardReader(end);
  const progress = throttleProgress(job);
  const size = BigInt(bytes);
  for (let start = ((end - 1n) / size) * size; start + size > from; start -= size) {
    await yieldToSignals(undefined, { signal: job.signal });
    const name = nameSegmentAt(store.lineage, start, bytes);
    progress(`  searching ${name}`);
    for (const record of readRecords(await readSegment(job, store, { name, start, bytes }), start)) {
      const commit = parseCatalogCommit(record, major, databaseOid);
      if (commit !== undefined && commit.lsn >= from) yield commit;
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
      `${name} is missing or damaged, so the search ends there. Name a time with --to, and see cfha backup check`,
    );
  return segment;
}
