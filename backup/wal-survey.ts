// Looks at the archived WAL through the backup tool: which segments exist, and which transactions end in them.
import { join } from 'node:path';
import { readByteRange } from '../lib/host/files/bounded-read.ts';
import { OperationalError } from '../lib/host/processes/exec.ts';
import type { Job } from '../lib/jobs/job.ts';
import { locateProgram, tryProgram } from '../lib/jobs/programs.ts';
import { parseLsn, type Lsn } from '../lib/postgres/wal/lsn.ts';
import { isSegmentName } from '../lib/postgres/wal/wal-files.ts';
import { parseWalHeader, walHeaderBytes } from '../lib/postgres/wal/wal-header.ts';
import { type ArchivedWal } from './rules/coverage.ts';
import type { Lineage } from './rules/target.ts';
import type { BackupTool } from './tools/tool.ts';
import { removeTree, withTemporaryDirectory } from './work-directory.ts';

/** Returns the segment size in bytes from the header of a WAL file; undefined if the file is missing or is not a segment. */
export const readSegmentSize = (path: string): number | undefined =>
  parseWalHeader(readByteRange(path, { from: 0, to: walHeaderBytes }) ?? Buffer.alloc(0))?.segmentBytes;

/** Returns the archived segments and their size; undefined if the archive has no segment. Throws if the newest one cannot be read. */
export async function surveyWal(tool: Pick<BackupTool, 'listWal' | 'fetchWal'>): Promise<ArchivedWal | undefined> {
  const segments = (await tool.listWal()).filter(isSegmentName);
  const last = segments.at(-1);
  if (last === undefined) return undefined;
  const segmentBytes = await withTemporaryDirectory(async (folder) =>
    (await tool.fetchWal(last, join(folder, last))) ? readSegmentSize(join(folder, last)) : undefined,
  );
  if (segmentBytes === undefined) throw new OperationalError(`${last} in the archive is not a WAL segment`);
  return { segments, segmentBytes };
}

/** The record with which a transaction commits or rolls back. */
export type TransactionEnd = { readonly lsn: Lsn; readonly atMs: number };

const transactionEndPattern = /lsn: (\S+), prev \S+ desc: (?:COMMIT|ABORT)(?:_PREPARED \d+:)? (\S+) (\S+) UTC/g;

/** Returns the last end of a transaction in a range of LSNs. `segments`: the names of the segments to search, in the order of the WAL. */
export function findLastTransactionEnd(
  job: Job,
  { tool, lineage }: { readonly tool: BackupTool; readonly lineage?: Lineage },
  { segments, from, to = 2n ** 64n }: { readonly segments: readonly string[]; readonly from: Lsn; readonly to?: Lsn },
): Promise<TransactionEnd | undefined> {
  return withTemporaryDirectory(async (folder) => {
    const backwards = segments.toReversed();
    for (const [n, name] of backwards.entries()) {
      // The following segment stays, because the last record of this one may end there.
      if (n >= 2) await removeTree(join(folder, backwards[n - 2] ?? ''));
      if (!(await tool.fetchWal(name, join(folder, name), lineage))) continue;
      const found = (await listTransactionEnds(job, join(folder, name))).findLast(({ lsn }) => from <= lsn && lsn < to);
      if (found !== undefined) return found;
    }
    return undefined;
  });
}

/** pg_waldump fails at the end of the WAL, so its exit code says nothing here. The records before a failure are valid. */
async function listTransactionEnds(job: Job, segment: string): Promise<readonly TransactionEnd[]> {
  const { stdout } = await tryProgram(job, [
    'env',
    'TZ=UTC',
    locateProgram(job, 'pg_waldump'),
    '--rmgr=Transaction',
    segment,
  ]);
  return [...stdout.matchAll(transactionEndPattern)].map(([, lsn = '', day = '', time = '']) => ({
    lsn: parseLsn(lsn) ?? 0n,
    atMs: Date.parse(`${day}T${time}Z`),
  }));
}
