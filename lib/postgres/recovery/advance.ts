// Decides whether a recovery advances, by comparing samples of the server's processes. A recovering server accepts no
// query, and logs no progress before PostgreSQL 15. Activity alone proves nothing: a server that lacks WAL reads its
// last record and runs restore_command again and again. Pure.
import type { ProcessActivity } from '../../host/processes/activity.ts';
import type { Lsn } from '../wal/lsn.ts';

export type RecoverySample = {
  readonly startup: ProcessActivity | undefined;
  /** Undefined on a standby, whose restartpoints do not advance its recovery. */
  readonly checkpointer: ProcessActivity | undefined;
  /** The processes of restore_command. */
  readonly commands: readonly ProcessActivity[];
  /** The name of the segment that the startup process reads or awaits. */
  readonly segment: string | undefined;
  /** Undefined if the server does not answer. */
  readonly replayed: Lsn | undefined;
  /** What the server reports as the wait event of its startup process. */
  readonly waitEvent?: string | undefined;
};

/**
 * `segments`: all segments of the samples so far. `advancedAtMs`: the time of the last sample that showed an advance.
 */
export type RecoveryTrack = {
  readonly last: RecoverySample;
  readonly segments: readonly string[];
  readonly advancedAtMs: number | undefined;
};

/** Adds a sample. A new startup process begins the recovery again, so earlier advances no longer count. */
export function trackRecovery(track: RecoveryTrack | undefined, last: RecoverySample, nowMs: number): RecoveryTrack {
  const own = last.segment === undefined ? [] : [last.segment];
  if (track === undefined || !isSameRecovery(track.last, last)) return { last, segments: own, advancedAtMs: undefined };
  const segments = [...new Set([...track.segments, ...own])];
  return { last, segments, advancedAtMs: hasAdvanced(track, last) ? nowMs : track.advancedAtMs };
}

const isSameRecovery = (a: RecoverySample, b: RecoverySample): boolean => a.startup?.pid === b.startup?.pid;

function hasAdvanced(track: RecoveryTrack, now: RecoverySample): boolean {
  const { last } = track;
  return (
    (now.replayed !== undefined && last.replayed !== undefined && now.replayed > last.replayed) ||
    hasWorked(last.startup, now.startup) ||
    hasWorked(last.checkpointer, now.checkpointer) ||
    hasReachedNewWal(track, now)
  );
}

/**
 * A server that lacks the second half of a record alternates between two segments. So only the later segment counts,
 * and only once.
 */
function hasReachedNewWal({ last, segments }: RecoveryTrack, { segment, commands }: RecoverySample): boolean {
  if (segment === undefined) return false;
  if (!segments.includes(segment)) return segment > (last.segment ?? '');
  const isCopying = commands.some((now) => last.commands.some((old) => old.pid === now.pid && hasWritten(old, now)));
  return isCopying && segment === segments.at(-1) && segment > (segments.at(-2) ?? '');
}

/** Smaller transfers are log lines and signals. */
const pageBytes = 8192;

/** Returns true if a process of the server has written, replayed or synced something between two samples. */
export function hasWorked(before: ProcessActivity | undefined, now: ProcessActivity | undefined): boolean {
  if (before === undefined || before.pid !== now?.pid) return false;
  return [hasWritten, hasReplayed, hasMovedToNextFile, hasDiskAnswered].some((holds) => holds(before, now));
}

function hasWritten(before: ProcessActivity, now: ProcessActivity): boolean {
  return now.writtenBytes - before.writtenBytes >= pageBytes;
}

/**
 * The startup process closes its segment when it finds no further record (ReadRecord in xlogrecovery.c; before 15, in
 * xlog.c).
 */
function hasReplayed(before: ProcessActivity, now: ProcessActivity): boolean {
  return hasOpenSegment(before) && hasOpenSegment(now) && now.readBytes - before.readBytes >= pageBytes;
}

const hasOpenSegment = ({ openFiles }: ProcessActivity): boolean =>
  openFiles.some((file) => /\/[0-9A-F]{24}$/.test(file));

/**
 * After a crash, PostgreSQL opens and syncs one file after the other (SyncDataDirectory in fd.c). That transfers no
 * bytes.
 */
function hasMovedToNextFile(before: ProcessActivity, now: ProcessActivity): boolean {
  const inBoth = before.openFiles.filter((file) => now.openFiles.includes(file));
  return [before, now].every(({ openFiles }) => openFiles.some((file) => !inBoth.includes(file)));
}

function hasDiskAnswered(before: ProcessActivity, now: ProcessActivity): boolean {
  return before.diskWaits !== undefined && now.diskWaits !== undefined && now.diskWaits > before.diskWaits;
}
