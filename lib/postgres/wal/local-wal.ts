// Reads the timeline history and the end of WAL from the files of a data directory.
import { readdirSync } from 'node:fs';
import { readText } from '../../host/files/disk.ts';
import { OperationalError, type Argv, type Exec, type Result } from '../../host/processes/exec.ts';
import { execAs, type User } from '../../host/identity.ts';
import { asServiceUser } from '../../host/files/as-owner.ts';
import type { ControlData } from '../data/controldata.ts';
import {
  buildHistoryFileName,
  parseHistoryFile,
  buildSegmentName,
  type EarlierTimeline,
  type TimelineHistory,
} from './timeline-history.ts';
import { selectLaterLsn, type Lsn } from './lsn.ts';
import { findNewestWalTimeline } from './wal-files.ts';
import {
  parseLastRecordEnd,
  parseScanResult,
  printRecordsArgv,
  runWaldump,
  scanWalArgv,
  type WalSource,
} from './waldump.ts';

/** `written`: the end of the WAL in pg_wal. `lineage.end` is later if the data need more WAL to become consistent. */
type LocalWal = { readonly lineage: TimelineHistory; readonly written: Lsn };

type WalReader = WalSource & Readonly<{ user: User; exec: Exec; leftMs: () => number }>;

export async function readLocalWal(wal: WalReader, control: ControlData): Promise<LocalWal> {
  const { timeline, ancestors } = asServiceUser(wal.user, () => {
    const newest = findNewestWalTimeline(listWalFileNames(wal.data)) ?? control.timeline;
    const latest = Math.max(newest, control.timeline, control.minRecoveryTimeline);
    return { timeline: latest, ancestors: readAncestorTimelines(latest, wal.data) };
  });
  const branch = ancestors.at(-1)?.until ?? 0n;
  const from = timeline === control.timeline ? control.checkpoint : branch;
  const written = await findWalEnd(wal, control, { timeline, from });
  const end = selectLaterLsn(written, control.minRecoveryEnd) ?? from;
  return { lineage: { systemId: control.systemId, timeline, end, ancestors }, written };
}

function listWalFileNames(data: string): readonly string[] {
  try {
    return readdirSync(`${data}/pg_wal`);
  } catch {
    throw new OperationalError(`${data}/pg_wal cannot be read`);
  }
}

function readAncestorTimelines(timeline: number, data: string): readonly EarlierTimeline[] {
  if (timeline === 1) return [];
  const ancestors = parseHistoryFile(readText(`${data}/pg_wal/${buildHistoryFileName(timeline)}`) ?? '');
  if (ancestors.length === 0)
    throw new OperationalError(`pg_wal/${buildHistoryFileName(timeline)} is missing or empty`);
  return ancestors;
}

type WalScanStart = { readonly timeline: number; readonly from: Lsn };

/**
 * Returns the LSN after the last readable WAL record, where recovery would end too. `start.from` must be the LSN of a
 * valid record.
 */
async function findWalEnd(wal: WalReader, control: ControlData, start: WalScanStart): Promise<Lsn> {
  const ask = (argv: Argv) => execAs(wal.user, wal.exec)({ argv, timeoutMs: wal.leftMs() });
  const findLast = (): Lsn =>
    findLastSegmentStart(
      asServiceUser(wal.user, () => listWalFileNames(wal.data)),
      start,
      control,
    );
  const askFrom = (from: Lsn, argv: Argv): Promise<Result> =>
    runWaldump(ask, argv, () =>
      [from, findLast()].map((at) => buildSegmentName(start.timeline, at, control.segmentBytes)),
    );
  const scan = parseScanResult(await askFrom(start.from, scanWalArgv(wal, start)));
  if (scan === 'nothing') return findEmptyTimelineStart(start, control);
  if (scan !== 'to the last file') {
    const only = { timeline: start.timeline, from: scan.lastRecord };
    return parseLastRecordEnd(await askFrom(only.from, printRecordsArgv(wal, only)), control);
  }
  return parseLastRecordEnd(
    await ask(printRecordsArgv(wal, { timeline: start.timeline, from: findLast() }, control)),
    control,
  );
}

/**
 * Returns the LSN at which a new timeline starts, for a timeline that has no WAL record yet. Throws if the timeline is
 * that of the last checkpoint. That timeline has at least the checkpoint's record, so its WAL must be missing.
 */
function findEmptyTimelineStart({ timeline, from }: WalScanStart, control: ControlData): Lsn {
  if (timeline !== control.timeline) return from;
  throw new OperationalError('the WAL of the last checkpoint is not in pg_wal');
}

/**
 * Follows the segments in pg_wal from the LSN `from` until one is missing. Returns the first LSN of the last segment
 * before that gap.
 */
function findLastSegmentStart(
  names: readonly string[],
  { timeline, from }: WalScanStart,
  { segmentBytes }: ControlData,
): Lsn {
  const step = BigInt(segmentBytes);
  const begin = from - (from % step);
  const has = (at: Lsn): boolean => names.includes(buildSegmentName(timeline, at, segmentBytes));
  if (!has(begin)) throw new OperationalError(`pg_wal/${buildSegmentName(timeline, from, segmentBytes)} is missing`);
  let at = begin;
  while (has(at + step)) at += step;
  return at;
}
