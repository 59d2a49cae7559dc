// Looks at the archived WAL through the backup tool: which segments exist, and which transactions and timelines end in
// them.
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { readByteRange } from '../lib/host/files/bounded-read.ts';
import type { Job } from '../lib/jobs/job.ts';
import { locateProgram, tryProgram } from '../lib/jobs/programs.ts';
import { parseLsn, type Lsn } from '../lib/postgres/wal/lsn.ts';
import type { EarlierTimeline } from '../lib/postgres/wal/timeline-history.ts';
import { isSegmentName } from '../lib/postgres/wal/wal-files.ts';
import { parseWalHeader, walHeaderBytes, type WalHeader } from '../lib/postgres/wal/wal-header.ts';
import { parseWalName } from '../lib/postgres/wal/wal-names.ts';
import { describeMissingSegments, type ArchivedWal } from './rules/coverage.ts';
import type { Lineage } from './rules/target.ts';
import { catchToolError, ToolError } from './tools/external/program.ts';
import type { BackupTool } from './tools/tool.ts';
import { removeTree, withTemporaryDirectory } from './work-directory.ts';

/** Returns the header of a WAL file; undefined if the file is missing or is not a segment. */
export const readSegmentHeader = (path: string): WalHeader | undefined =>
  parseWalHeader(readByteRange(path, { from: 0, to: walHeaderBytes }) ?? Buffer.alloc(0));

/** `names`: those of the segments and of the history files. */
export type SurveyedWal = ArchivedWal & { readonly names: readonly string[]; readonly systemId: string };

/** Returns undefined if the archive has no segment. Throws `ToolError` if the newest one cannot be read. */
export async function surveyWal(tool: BackupTool): Promise<SurveyedWal | undefined> {
  const names = await tool.listWal();
  const segments = names.filter(isSegmentName);
  const last = segments.at(-1);
  if (last === undefined) return undefined;
  const header = await withTemporaryDirectory(async (folder) =>
    (await tool.fetchWal(last, join(folder, last))) ? readSegmentHeader(join(folder, last)) : undefined,
  );
  if (header === undefined) throw new ToolError(`${last} in ${tool.label} is not a WAL segment`);
  return { names, segments, segmentBytes: header.segmentBytes, systemId: header.systemId };
}

/** A tool that archives in parallel can store a later segment shortly before an earlier one. */
const gapRecheckDelayMs = 5000;

/**
 * Returns a sentence if `list` lacks some of the `needed` segments, also after a short wait. `place`: the archive's
 * name in messages.
 */
export async function findGap(
  needed: readonly string[],
  list: BackupTool['listWal'],
  place: string,
): Promise<string | undefined> {
  const describe = async () => describeMissingSegments([...new Set(needed).difference(new Set(await list()))], place);
  return (await describe()) && sleep(gapRecheckDelayMs).then(describe);
}

const promotionPattern =
  /lsn: (\S+), prev \S+ desc: (?:END_OF_RECOVERY|CHECKPOINT_SHUTDOWN).* tli (\d+); prev tli (\d+);/g;

/**
 * Returns the parent of a timeline, from the record with which the timeline begins; undefined if the archive lacks that
 * record.
 */
export async function findPromotion(
  job: Job,
  tool: BackupTool,
  timeline: number,
): Promise<EarlierTimeline | undefined> {
  const own = (await tool.listWal()).filter((name) => isSegmentName(name) && parseWalName(name)?.timeline === timeline);
  const [first] = own;
  if (first === undefined) return undefined;
  const records = await withTemporaryDirectory(async (folder) => {
    // The record may end in the second segment.
    const names = own.slice(0, 2);
    for (const name of names) {
      const fetched = await catchToolError(tool.fetchWal(name, join(folder, name)));
      if (fetched instanceof ToolError) job.progress(`warning: ${fetched.message}`);
    }
    const waldump = [locateProgram(job, 'pg_waldump'), '--rmgr=XLOG', `--path=${folder}`, ...names];
    // The lines of page images could exceed the limit of a program's output.
    return (await tryProgram(job, ['sh', '-c', '"$0" "$@" | grep "prev tli"', ...waldump])).stdout;
  });
  const [, lsn = '', , parent] =
    records.matchAll(promotionPattern).find(([, , to, from]) => Number(to) === timeline && Number(from) < timeline) ??
    [];
  const until = parseLsn(lsn);
  return until === undefined ? undefined : { timeline: Number(parent), until };
}

/** The record with which a transaction commits or rolls back. */
export type TransactionEnd = { readonly lsn: Lsn; readonly atMs: number };

const transactionEndPattern = /lsn: (\S+), prev \S+ desc: (?:COMMIT|ABORT)(?:_PREPARED \d+:)? (\S+) (\S+) UTC/g;

/**
 * Returns the last end of a transaction in a range of LSNs. `segments`: the names of the segments to search, in the
 * order of the WAL.
 */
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

/**
 * pg_waldump fails at the end of the WAL, so its exit code says nothing here. The records before a failure are valid.
 */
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
