// Decides whether an archive ends too early. An archive_command that reports success and stores nothing leaves no gap
// that could be seen.
import type { Lsn } from '../../lib/postgres/wal/lsn.ts';
import { isSegmentName } from '../../lib/postgres/wal/wal-files.ts';
import type { Backup } from '../wal/archive-contents/backups.ts';
import { findArchiveEnd, findSegmentStart, isInHistory, nameSegmentAt, type ArchivedWal } from './coverage.ts';
import type { Marker } from './marker.ts';
import type { Lineage } from './target.ts';

/** What a server takes for archived. `lastArchived`: the file in a primary's pg_stat_archiver, or else empty. */
export type ArchiveClaims = { readonly marker: Marker | undefined; readonly lastArchived: string };

type ArchiveEndFacts = {
  readonly newest: Backup;
  readonly lineage: Lineage;
  /** undefined if no server answers. */
  readonly claims: ArchiveClaims | undefined;
  readonly nowMs: number;
};

/** The backup of a standby ends within a segment that the primary archives with its next hourly marker. */
const archiveDelayMs = 2 * 3_600_000;

/**
 * Returns a sentence if the archive lacks WAL after the newest backup that it must have by now. `wal`: undefined
 * without any segment.
 */
export function describeLostEnd(wal: ArchivedWal | undefined, facts: ArchiveEndFacts): string | undefined {
  const { newest, lineage } = facts;
  const demands = listDemands(wal, facts).filter(({ until }) => until >= newest.end);
  if (wal === undefined) return demands[0] && `the archive has no WAL segment, but needs ${demands[0].what}`;
  const end = findArchiveEnd(wal, lineage);
  const unmet = demands.find(({ until }) => until > end);
  const name = nameSegmentAt(lineage, end >= newest.end ? end : newest.end - 1n, wal.segmentBytes);
  return unmet && `the archive ends before ${name}, but needs ${unmet.what}`;
}

/** `until`: the LSN that the archive must reach. */
type Demand = { readonly until: Lsn; readonly what: string };

function listDemands(
  wal: ArchivedWal | undefined,
  { newest, lineage, claims, nowMs }: ArchiveEndFacts,
): readonly Demand[] {
  const isBackupDue = claims === undefined || nowMs - newest.endedMs > archiveDelayMs;
  const marker = claims?.marker;
  return [
    ...(marker ? [{ until: marker.archived, what: `the test row (marker) of ${marker.at}` }] : []),
    ...demandSegment(wal, lineage, claims?.lastArchived ?? ''),
    ...(isBackupDue ? [{ until: newest.end, what: `the end of the backup ${newest.id}` }] : []),
  ];
}

function demandSegment(wal: ArchivedWal | undefined, lineage: Lineage, name: string): readonly Demand[] {
  if (!isSegmentName(name) || (wal && !isInHistory(name, lineage, wal.segmentBytes))) return [];
  const until = wal ? findSegmentStart(name, wal.segmentBytes) + 1n : 2n ** 64n;
  return [{ until, what: `${name}, which archive_command has reported as stored` }];
}
