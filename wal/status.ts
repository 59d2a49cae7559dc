// Builds the report of `cfha wal status`: range, gaps and growth of the WAL archive. The functions do no I/O.
import { isSegmentFile, type ArchiveListing, type WalFile } from './archive-contents/listing.ts';
import { calculateSegmentNumber } from '../lib/postgres/wal/wal-names.ts';
import { formatSize } from '../lib/host/size-text.ts';
import type { ServerWalState } from './required-wal.ts';

/** `missing`: the number of segments that the archive lacks between the files `after` and `before`. */
export type WalGap = { readonly after: string; readonly before: string; readonly missing: number };

export type WalStatus = {
  readonly directory: string;
  readonly files: number;
  readonly bytes: number;
  readonly oldest: FileNameAndTime | undefined;
  readonly newest: FileNameAndTime | undefined;
  readonly backups: readonly FileNameAndTime[];
  readonly gaps: readonly WalGap[];
  /** How much WAL is archived per day, in bytes. Measured over the last day, or over the age of the archive if that is shorter. */
  readonly bytesPerDay: number;
  readonly freeBytes: number;
  /** After how many days the file system is full if no file is removed; undefined if no segment was archived in the last day. */
  readonly daysUntilFull: number | undefined;
  /** The number of temporary files in the archive, from copies that are running or were interrupted. */
  readonly unfinished: number;
  /**
   * The archived history files of timelines that are newer than the timeline of the primary on this node. Another server with the same
   * system identifier has archived these files.
   */
  readonly foreign: readonly string[];
  readonly server: Pick<ServerWalState, 'archiver' | 'inRecovery'> | { readonly silent: string };
  /** The exit code of `cfha wal status`: 3 if `todo` lists something to repair. */
  readonly code: 0 | 3;
  readonly todo: readonly string[];
};

type FileNameAndTime = { readonly name: string; readonly at: string };

export type StatusFacts = {
  readonly directory: string;
  readonly listing: ArchiveListing;
  readonly segmentBytes: number;
  readonly freeBytes: number;
  readonly nowMs: number;
  readonly server: ServerWalState | { readonly silent: string };
};

const dayMs = 86_400_000;

export function buildWalStatus(seen: StatusFacts): WalStatus {
  const { directory, listing, freeBytes, server } = seen;
  const segments = listing.files.filter(isSegmentFile);
  const byTime = segments.toSorted((a, b) => a.at - b.at);
  const gaps = findGaps(listing, seen.segmentBytes);
  const bytesPerDay = calculateBytesPerDay(byTime, seen.nowMs);
  const daysUntilFull = bytesPerDay > 0 ? freeBytes / bytesPerDay : undefined;
  const foreign = findForeignHistories(listing, server);
  const todo = listRemedies({ gaps, daysUntilFull, foreign, server });
  return {
    directory,
    files: listing.files.length,
    bytes: listing.files.reduce((sum, { bytes }) => sum + bytes, 0),
    oldest: toFileNameAndTime(segments[0]),
    newest: toFileNameAndTime(byTime.at(-1)),
    backups: listing.files.filter(({ wal }) => wal.kind === 'backup').flatMap((file) => toFileNameAndTime(file) ?? []),
    gaps,
    bytesPerDay,
    freeBytes,
    daysUntilFull,
    unfinished: listing.parts.length,
    foreign,
    server: 'silent' in server ? server : { archiver: server.archiver, inRecovery: server.inRecovery },
    code: todo.length > 0 ? 3 : 0,
    todo,
  };
}

/**
 * Returns the timeline histories that are newer than the primary's timeline. A primary is on the newest timeline of its cluster, so these
 * histories come from the promotion of another server.
 */
function findForeignHistories({ files }: ArchiveListing, server: StatusFacts['server']): readonly string[] {
  if ('silent' in server || server.inRecovery) return [];
  return files
    .filter(({ wal }) => wal.kind === 'history' && wal.timeline > server.timeline)
    .map(({ name }) => name)
    .sort();
}

function toFileNameAndTime(file: WalFile | undefined): FileNameAndTime | undefined {
  return file && { name: file.name, at: new Date(file.at).toISOString() };
}

function calculateBytesPerDay(byTime: readonly WalFile[], nowMs: number): number {
  const first = byTime[0];
  if (first === undefined) return 0;
  // The measured period counts as at least one hour, because a shorter period would overestimate the daily rate.
  const span = Math.min(dayMs, Math.max(nowMs - first.at, dayMs / 24));
  const bytes = byTime.filter(({ at }) => nowMs - at <= span).reduce((sum, file) => sum + file.bytes, 0);
  return Math.round((bytes * dayMs) / span);
}

/** Returns the gaps between the first and the last segment of the archive: segments that are missing on every timeline. */
export function findGaps({ files }: ArchiveListing, segmentBytes: number): readonly WalGap[] {
  const segments = files
    .filter(isSegmentFile)
    .map((file) => ({ file, number: getFileSegmentNumber(file, segmentBytes) }));
  return segments.flatMap(({ file, number }, n) => {
    const before = segments[n - 1];
    if (before === undefined || number - before.number <= 1n) return [];
    return [{ after: before.file.name, before: file.name, missing: Number(number - before.number - 1n) }];
  });
}

function getFileSegmentNumber({ wal }: WalFile, segmentBytes: number): bigint {
  return wal.kind === 'history' ? 0n : calculateSegmentNumber(wal.place, segmentBytes);
}

type ArchiveProblems = Pick<WalStatus, 'gaps' | 'daysUntilFull' | 'foreign'> & Pick<StatusFacts, 'server'>;

/** Returns one instruction for an administrator for each problem of the archive; none if the archive is healthy. */
export function listRemedies({ gaps, daysUntilFull, foreign, server }: ArchiveProblems): string[] {
  const archiver = 'silent' in server ? undefined : server.archiver;
  return [
    ...(gaps.length > 0 ? ['take a new base backup: older ones cannot be recovered beyond the first gap'] : []),
    ...(daysUntilFull !== undefined && daysUntilFull < 1
      ? ['free space in the archive: its disk will be full in less than a day']
      : []),
    ...(foreign.length > 0
      ? [
          `move ${foreign.join(', ')} out of the archive, unless another server is the primary: this server is on an older timeline, and programs other than cfha would switch standbys to the newer timeline`,
        ]
      : []),
    ...(archiver?.failing !== undefined
      ? [`find the cause in the server’s log: ${archiver.failing} could not be archived`]
      : []),
  ];
}

export function formatWalStatus(status: WalStatus): string {
  const { oldest, newest, backups, gaps, server, daysUntilFull } = status;
  const last = backups.at(-1);
  const lines = [
    `${status.directory}: ${status.files} files, ${formatSize(status.bytes)}`,
    `oldest:  ${oldest === undefined ? 'none' : `${oldest.name}, ${oldest.at}`}`,
    `newest:  ${newest === undefined ? 'none' : `${newest.name}, ${newest.at}`}`,
    `backups: ${last === undefined ? 'none recorded' : `${backups.length}, the last finished ${last.at}`}`,
    ...(gaps.length === 0
      ? ['gaps:    none']
      : gaps.map((gap) => `gap:     ${gap.missing} missing between ${gap.after} and ${gap.before}`)),
    `rate:    ${formatSize(status.bytesPerDay)} a day; ${formatSize(status.freeBytes)} free${daysUntilFull === undefined ? '' : `, full in ${daysUntilFull.toFixed(1)} days if nothing is removed`}`,
    ...(status.unfinished > 0 ? [`unfinished: ${status.unfinished}, removed by cfha wal prune when an hour old`] : []),
    `server:  ${formatServerState(server)}`,
    ...status.todo.map((what) => `to do:   ${what}`),
  ];
  return lines.map((line) => `${line}\n`).join('');
}

function formatServerState(server: WalStatus['server']): string {
  if ('silent' in server) return server.silent;
  const { waiting, failing } = server.archiver;
  if (server.inRecovery) return 'a standby';
  return `primary; ${waiting} ${waiting === 1 ? 'file waits' : 'files wait'} to be archived${failing === undefined ? '' : `, ${failing} failed`}`;
}
