// Archives and servers as plain data, with segments of 1 MB.
import type { HistoryFile } from '../../../../lib/postgres/wal/timeline-fit.ts';
import { buildSegmentName } from '../../../../lib/postgres/wal/timeline-history.ts';
import { parseWalName } from '../../../../lib/postgres/wal/wal-names.ts';
import type { ArchiveContents, SiteServer } from '../../../../sites/archive/contents.ts';
import type { Backup } from '../../../../backup/wal/archive-contents/backups.ts';
import type { WalFile } from '../../../../backup/wal/archive-contents/listing.ts';

export const day = 86_400_000;
const segmentBytes = 1 << 20;
export const middleOf = (segment: number): bigint => BigInt((segment + 0.5) * segmentBytes);
export const nameOf = (timeline: number, segment: number): string =>
  buildSegmentName(timeline, middleOf(segment), segmentBytes);

/** Timeline 2 began in segment 5. */
export const afterFailover: HistoryFile = { timeline: 2, ancestors: [{ timeline: 1, until: middleOf(5) }] };

export const aPrimary: SiteServer = {
  inRecovery: false,
  isStreaming: false,
  systemId: '7',
  timeline: 2,
  segmentBytes,
  restart: middleOf(99),
  standbys: [],
  slots: [],
  backups: 0,
  archiver: { waiting: 0, failing: undefined },
};

export function aFile(name: string, at: number): WalFile {
  const wal = parseWalName(name);
  if (wal === undefined) throw new Error(`${name} is not the name of a WAL file`);
  return { name, wal, at, bytes: segmentBytes };
}

/** Segment N is archived on day N. */
export const segmentsOf = (timeline: number, from: number, to: number): readonly WalFile[] =>
  Array.from({ length: to - from + 1 }, (_, n) => aFile(nameOf(timeline, from + n), (from + n) * day));

export const aBackup = (timeline: number, segment: number): Backup => ({
  id: `197001${String(segment).padStart(2, '0')}T000000Z`,
  timeline,
  bytes: 1,
  endedMs: segment * day,
  end: middleOf(segment),
});

export const anArchive = (files: readonly WalFile[], backups: readonly Backup[] = []): ArchiveContents => ({
  directory: '/archive',
  systemId: '7',
  segmentBytes,
  listing: { files, parts: [] },
  catalog: { backups, unreadable: [] },
});
