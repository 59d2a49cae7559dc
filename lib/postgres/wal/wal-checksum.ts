// Computes a checksum of the WAL just before an LSN. Two servers with equal checksums have the same WAL in that range,
// even on different timelines.
import { createHash } from 'node:crypto';
import { join } from 'node:path';
import { readFileSize, readByteRange } from '../../host/files/bounded-read.ts';
import { listDirectory } from '../../host/files/disk.ts';
import { buildSegmentName, findTimelineAt, type TimelineHistory } from './timeline-history.ts';
import type { Lsn } from './lsn.ts';
import { isSegmentName } from './wal-files.ts';

/**
 * The most WAL that the checksum reads from one segment: the default segment size. A smaller limit would not do:
 * pg_switch_wal() fills the rest of a segment with zeroes, so a short range might hold only zeroes.
 */
const checksumRangeBytes = 16 * 1024 * 1024;
/** If the last segment has less WAL than this, the checksum also covers the previous segment. */
const minBytes = 1024 * 1024;

/**
 * Returns the checksum of the WAL before an LSN as 32 hexadecimal digits. Returns undefined if pg_wal lacks a part of
 * that WAL, or if that WAL is all zeroes. A promotion copies the last segment to the new timeline, so the function can
 * read the file of either timeline.
 */
export function calculateWalChecksumBefore(data: string, history: TimelineHistory, at: Lsn): string | undefined {
  const bytes = readBytesBefore(join(data, 'pg_wal'), history, at);
  return bytes === undefined || bytes.equals(Buffer.alloc(bytes.length))
    ? undefined
    : createHash('sha256').update(bytes).digest('hex').slice(0, 32);
}

function readBytesBefore(folder: string, history: TimelineHistory, at: Lsn): Buffer | undefined {
  const first = listDirectory(folder).find(isSegmentName);
  const segmentBytes = first === undefined ? undefined : readFileSize(join(folder, first));
  if (segmentBytes === undefined || segmentBytes < minBytes || at <= 0n) return undefined;
  const read = (to: Lsn): Buffer | undefined => readWalBeforeLsn(folder, history, { to, segmentBytes });
  const inLast = Number((at - 1n) % BigInt(segmentBytes)) + 1;
  const isShort = inLast < minBytes && at > BigInt(inLast);
  const parts = isShort ? [read(at - BigInt(inLast)), read(at)] : [read(at)];
  const found = parts.filter((part) => part !== undefined);
  return found.length === parts.length ? Buffer.concat(found) : undefined;
}

type SegmentReadLimit = { readonly to: Lsn; readonly segmentBytes: number };

/** Reads the WAL of one segment up to an LSN. */
function readWalBeforeLsn(
  folder: string,
  history: TimelineHistory,
  { to: at, segmentBytes }: SegmentReadLimit,
): Buffer | undefined {
  const begin = at - 1n - ((at - 1n) % BigInt(segmentBytes));
  const to = Number(at - begin);
  const range = { from: Math.max(0, to - checksumRangeBytes), to };
  const timelines = [
    findTimelineAt(history, at - 1n),
    ...history.ancestors.map(({ timeline }) => timeline),
    history.timeline,
  ];
  for (const timeline of new Set(timelines)) {
    const bytes = readByteRange(join(folder, buildSegmentName(timeline, begin, segmentBytes)), range);
    if (bytes !== undefined) return bytes;
  }
  return undefined;
}
