// The segments of one timeline in a server's pg_wal.
import { join } from 'node:path';
import type { User } from '../../../host/identity.ts';
import type { Lsn } from '../lsn.ts';
import { buildSegmentName } from '../timeline-history.ts';

export type WalOwner = Readonly<{ data: string; user: User }>;

/** The WAL of one timeline of one database system. */
export type WalStream = Readonly<{ systemId: string; timeline: number; segmentBytes: number }>;

/** `from` is the start of a page. */
export type WalRequest = WalStream & Readonly<{ from: Lsn }>;

/**
 * `offset`: where the LSN lies in the file. `status`: the path of the segment's archive status, without `.ready` or
 * `.done`.
 */
export type SegmentPlace = Readonly<{ path: string; status: string; start: Lsn; offset: number }>;

export function locateSegment(data: string, { timeline, segmentBytes }: WalStream, at: Lsn): SegmentPlace {
  const name = buildSegmentName(timeline, at, segmentBytes);
  const offset = at % BigInt(segmentBytes);
  const status = join(data, 'pg_wal', 'archive_status', name);
  return { path: join(data, 'pg_wal', name), status, start: at - offset, offset: Number(offset) };
}

export const listStatusFiles = ({ status }: SegmentPlace): readonly string[] => [`${status}.ready`, `${status}.done`];
