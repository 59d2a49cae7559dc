// Builds the report of `cfha wal status`: range, gaps and growth of the WAL archive. The functions do no I/O.
import { parseWalName } from '../../lib/postgres/wal/wal-names.ts';
import { formatSize } from '../../lib/units/size.ts';
import { isSegmentFile, type ArchiveListing, type WalFile } from './archive-contents/listing.ts';
import {
  findGaps,
  listReadableSegments,
  listRecordedBackups,
  reachesEnd,
  type ReachFacts,
  type WalGap,
} from './archive-contents/reach.ts';
import { formatWalPosition } from './prune/pruning.ts';
import type { ServerWalState } from './required-wal.ts';

export type WalStatus = {
  readonly directory: string;
  readonly files: number;
  readonly bytes: number;
  /** The number of compressed segments. */
  readonly compressed: number;
  /**
   * The timeline whose history a restore follows. `oldest`, `newest`, `backups` and `gaps` describe only that history.
   */
  readonly timeline: number | undefined;
  readonly oldest: FileNameAndTime | undefined;
  readonly newest: FileNameAndTime | undefined;
  /** The base backups from which a restore reaches the newest segment. */
  readonly backups: readonly FileNameAndTime[];
  /** The other base backups: WAL is missing after them, or their timeline was abandoned. */
  readonly cutOff: readonly FileNameAndTime[];
  readonly gaps: readonly WalGap[];
  /**
   * How much WAL is archived per day, in bytes. Measured over the last day, or over the age of the archive if that is
   * shorter.
   */
  readonly bytesPerDay: number;
  readonly freeBytes: number;
  /**
   * After how many days the file system is full if no file is removed; undefined if no segment was archived in the last
   * day.
   */
  readonly daysUntilFull: number | undefined;
  /** The number of temporary files in the archive, from copies that are running or were interrupted. */
  readonly unfinished: number;
  /**
   * The archived history files of timelines that are newer than the timeline of the primary on this node. Another
   * server with the same system identifier has archived these files.
   */
  readonly foreign: readonly string[];
  readonly server: Pick<ServerWalState, 'archiver' | 'inRecovery'> | { readonly silent: string };
  /** The exit code of `cfha wal status`: 3 if `todo` lists something to repair. */
  readonly code: 0 | 3;
  readonly todo: readonly string[];
};

type FileNameAndTime = { readonly name: string; readonly at: string };

export type StatusFacts = ReachFacts & {
  readonly directory: string;
  readonly freeBytes: number;
  readonly nowMs: number;
  readonly server: ServerWalState | { readonly silent: string };
};

const dayMs = 86_400_000;

export function buildWalStatus(seen: StatusFacts): WalStatus {
  const { directory, listing, freeBytes, server } = seen;
  const segments = listReadableSegments(seen);
  const gaps = findGaps({ files: segments, parts: [] }, seen.segmentBytes);
  const { backups, cutOff } = splitBackups(seen, segments, gaps);
  const bytesPerDay = calculateBytesPerDay(
    listing.files.filter(isSegmentFile).sort((a, b) => a.at - b.at),
    seen.nowMs,
  );
  const daysUntilFull = bytesPerDay > 0 ? freeBytes / bytesPerDay : undefined;
  const foreign = findForeignHistories(listing, server);
  const isCutOff = gaps.length === 0 && backups.length === 0 && cutOff.length > 0;
  const todo = [
    ...listRemedies({ gaps, daysUntilFull, foreign, server }),
    ...listArchiveCommandRemedies(seen, segments),
    ...(isCutOff ? ['take a new base backup: no restore from the recorded ones reaches the newest WAL'] : []),
  ];
  return {
    directory,
    files: listing.files.length,
    bytes: listing.files.reduce((sum, { bytes }) => sum + bytes, 0),
    compressed: listing.files.filter(({ compressed }) => compressed !== undefined).length,
    timeline: seen.history?.timeline,
    ...describeRange(segments),
    backups,
    cutOff,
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

function describeRange(segments: readonly WalFile[]): Pick<WalStatus, 'oldest' | 'newest'> {
  const oldest = segments[0];
  const newest = segments.at(-1);
  return { oldest: oldest && toFileNameAndTime(oldest), newest: newest && toFileNameAndTime(newest) };
}

function splitBackups(
  seen: StatusFacts,
  segments: readonly WalFile[],
  gaps: readonly WalGap[],
): Pick<WalStatus, 'backups' | 'cutOff'> {
  const from = gaps.at(-1)?.before ?? segments[0]?.name;
  const recorded = listRecordedBackups(seen);
  return {
    backups: recorded.filter((backup) => reachesEnd(backup, from, seen)).map(toFileNameAndTime),
    cutOff: recorded.filter((backup) => !reachesEnd(backup, from, seen)).map(toFileNameAndTime),
  };
}

/**
 * Returns an instruction if the primary's WAL does not arrive in this archive, although the primary reports no failure.
 */
function listArchiveCommandRemedies({ server, directory }: StatusFacts, segments: readonly WalFile[]): string[] {
  if ('silent' in server || server.inRecovery) return [];
  const { isOff, last = '' } = server.archiver;
  if (isOff === true) return ['set archive_mode = on, then take a new base backup: this server archives nothing'];
  return isLostSegment(last, segments, server)
    ? [
        `correct archive_command, then take a new base backup: the server counts ${last} as archived, but ${directory} lacks that segment`,
      ]
    : [];
}

/**
 * Returns true if a segment is missing that pruning cannot have removed. Pruning removes the oldest first, and none
 * after the checkpoint.
 */
function isLostSegment(name: string, segments: readonly WalFile[], server: ServerWalState): boolean {
  const wal = parseWalName(name);
  if (wal?.kind !== 'segment' || wal.timeline !== server.timeline) return false;
  const newest = segments.at(-1)?.name;
  return newest === undefined ? wal.place >= formatWalPosition(server.restart, server) : wal.place > newest.slice(8);
}

/**
 * Returns the timeline histories that are newer than the primary's timeline. A primary is on the newest timeline of its
 * cluster, so these histories come from the promotion of another server.
 */
function findForeignHistories({ files }: ArchiveListing, server: StatusFacts['server']): readonly string[] {
  if ('silent' in server || server.inRecovery) return [];
  return files
    .filter(({ wal }) => wal.kind === 'history' && wal.timeline > server.timeline)
    .map(({ name }) => name)
    .sort();
}

function toFileNameAndTime({ name, at }: Pick<WalFile, 'name' | 'at'>): FileNameAndTime {
  return { name, at: new Date(at).toISOString() };
}

function calculateBytesPerDay(byTime: readonly WalFile[], nowMs: number): number {
  const first = byTime[0];
  if (first === undefined) return 0;
  // The measured period counts as at least one hour, because a shorter period would overestimate the daily rate.
  const span = Math.min(dayMs, Math.max(nowMs - first.at, dayMs / 24));
  const bytes = byTime.filter(({ at }) => nowMs - at <= span).reduce((sum, file) => sum + file.bytes, 0);
  return Math.round((bytes * dayMs) / span);
}

type ArchiveProblems = Pick<WalStatus, 'gaps' | 'daysUntilFull' | 'foreign'> & Pick<StatusFacts, 'server'>;

/** Returns one instruction for an administrator for each problem of the archive; none if the archive is healthy. */
export function listRemedies({ gaps, daysUntilFull, foreign, server }: ArchiveProblems): string[] {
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
    ...('silent' in server ? [] : listArchiverRemedies(server)),
  ];
}

function listArchiverRemedies({ archiver: { failing, stalledSeconds } }: ServerWalState): string[] {
  if (failing !== undefined) return [`find the cause in the server’s log: ${failing} could not be archived`];
  return stalledSeconds === undefined
    ? []
    : [`test archive_command, and read the server’s log: a file has waited ${stalledSeconds} s to be archived`];
}

export function formatWalStatus(status: WalStatus): string {
  const { oldest, newest, gaps, server, daysUntilFull } = status;
  const lines = [
    `${status.directory}: ${status.files} files${status.compressed > 0 ? ` (${status.compressed} compressed)` : ''}, ${formatSize(status.bytes)}`,
    `oldest:  ${oldest === undefined ? 'none' : `${oldest.name}, ${oldest.at}`}`,
    `newest:  ${newest === undefined ? 'none' : `${newest.name}, ${newest.at}`}`,
    `backups: ${formatBackups(status)}`,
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

function formatBackups({ backups, cutOff }: WalStatus): string {
  const last = backups.at(-1);
  const rest = cutOff.length === 0 ? '' : `; ${cutOff.length} cannot be restored up to the newest WAL`;
  if (last === undefined) return rest === '' ? 'none recorded' : `none usable${rest}`;
  return `${backups.length}, the last finished ${last.at}${rest}`;
}

function formatServerState(server: WalStatus['server']): string {
  if ('silent' in server) return server.silent;
  const { waiting, failing } = server.archiver;
  if (server.inRecovery) return 'a standby';
  return `primary; ${waiting} ${waiting === 1 ? 'file waits' : 'files wait'} to be archived${failing === undefined ? '' : `, ${failing} failed`}`;
}
