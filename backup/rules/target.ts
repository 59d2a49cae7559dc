// Parses the recovery target of a restore, and selects the backup from which the restore starts.
import { formatLimit, limits } from '../../lib/limits.ts';
import { formatLsn, parseLsn, type Lsn } from '../../lib/postgres/wal/lsn.ts';
import type { TimelineHistory } from '../../lib/postgres/wal/timeline-history.ts';
import { parseTime } from '../../lib/units/time.ts';
import type { Backup } from '../wal/archive-contents/backups.ts';

export type RestoreTarget =
  | { readonly kind: 'latest' }
  /** `micros`: the microseconds after `atMs`, which is a whole number. */
  | { readonly kind: 'time'; readonly atMs: number; readonly micros?: number }
  | { readonly kind: 'lsn'; readonly at: Lsn }
  /** A restore point that pg_create_restore_point() has created. */
  | { readonly kind: 'name'; readonly name: string };

/** A timeline and its ancestor timelines. */
export type Lineage = Pick<TimelineHistory, 'timeline' | 'ancestors'>;

/** A backup of any tool. */
export type StoreBackup = Backup & {
  /** The first LSN that a recovery needs from the archive; undefined if the backup has its own WAL up to its end. */
  readonly start?: Lsn;
  /** The ID of the backup on which this one builds directly, if that is not `parent`. */
  readonly basis?: string | undefined;
};

export const targetFormsText =
  'latest, a time such as "2026-12-19 14:30:05+01" or "10 minutes ago", an LSN such as 3/A1000060, or the name of a restore point';

type ParsedTarget = RestoreTarget | { readonly problem: string };

const namePrefix = 'name:';
const plainName = /^[A-Za-z_][\w.-]*$/;
/** Words that may mean a time as well as a restore point. */
const ambiguousName = /^(latest|now|today|yesterday|tomorrow)$/i;

/**
 * Returns the recovery target that a text names, or why it names none. After `name:`, any text is the name of a restore
 * point.
 */
export function parseTarget(text: string, nowMs: number): ParsedTarget {
  const at = parseLsn(text);
  if (at !== undefined) return { kind: 'lsn', at };
  if (text === 'latest') return { kind: 'latest' };
  if (text.startsWith(namePrefix)) return parseName(text.slice(namePrefix.length));
  const nameHint = `For a restore point, write "${namePrefix}${text}"`;
  if (ambiguousName.test(text))
    return {
      problem: `that word is ambiguous. Write latest for all WAL, or a time such as "yesterday 14:30". ${nameHint}`,
    };
  if (plainName.test(text)) return parseName(text);
  const time = parseTime(text, { nowMs, toward: 'past' });
  return 'problem' in time ? { problem: `${time.problem}. ${nameHint}` } : { kind: 'time', ...time };
}

function parseName(name: string): ParsedTarget {
  return /^\P{Cc}+$/u.test(name) && Buffer.byteLength(name) <= limits.restorePointName.max
    ? { kind: 'name', name }
    : { problem: `the name of a restore point is one line of 1 to ${formatLimit(limits.restorePointName)}` };
}

/** Returns a time in UTC, in a form that PostgreSQL and `parseTarget` read. */
export const formatTime = (ms: number, micros = 0): string =>
  new Date(ms)
    .toISOString()
    .replace('T', ' ')
    .replace('Z', micros === 0 ? 'Z' : `${String(micros).padStart(3, '0')}Z`)
    .replace(/(\.000)?Z/, '+00');

/** Returns the setting of PostgreSQL that ends the recovery at the target. */
export function buildTargetSetting(target: RestoreTarget): Readonly<Record<string, string>> {
  switch (target.kind) {
    case 'latest':
      return {};
    case 'time':
      return { recovery_target_time: formatTime(target.atMs, target.micros) };
    case 'lsn':
      // The recovery stops before the WAL record at this LSN, because that record may be the commit that the
      // administrator wants to undo.
      return { recovery_target_lsn: formatLsn(target.at), recovery_target_inclusive: 'off' };
    case 'name':
      return { recovery_target_name: target.name };
  }
}

/** Returns a target as text. A time is written in UTC, so that the text has the same meaning on every host. */
export function formatTarget(target: RestoreTarget): string {
  const text = Object.values(buildTargetSetting(target))[0] ?? 'latest';
  return target.kind === 'name' && (ambiguousName.test(text) || !plainName.test(text)) ? namePrefix + text : text;
}

/**
 * Returns true if a recovery from the backup can reach this timeline. Returns false if the backup contains WAL that a
 * failover or a restore has abandoned.
 */
export function isInTimelineHistory(backup: Backup, { timeline, ancestors }: Lineage): boolean {
  return (
    backup.timeline === timeline || ancestors.some((one) => one.timeline === backup.timeline && backup.end <= one.until)
  );
}

/** Returns the backups of a store from which a recovery can reach its timeline. */
export const listUsableBackups = (store: {
  readonly backups: readonly StoreBackup[];
  readonly lineage: Lineage;
}): readonly StoreBackup[] => store.backups.filter((backup) => isInTimelineHistory(backup, store.lineage));

/**
 * Returns the backups with those of a history in the order of their WAL. The order of their times is wrong for a backup
 * that was taken while a clock was wrong.
 */
export function orderBackups(backups: readonly StoreBackup[], lineage: Lineage): readonly StoreBackup[] {
  const usable = backups.filter((one) => isInTimelineHistory(one, lineage));
  const ordered = usable.toSorted((a, b) => Number(a.end - b.end));
  return backups.map((one) => ordered[usable.indexOf(one)] ?? one);
}

/**
 * Returns the newest backup before the target. For a named restore point, returns the oldest backup, because only the
 * WAL shows where that point is.
 */
export function selectBackup(
  backups: readonly StoreBackup[],
  lineage: Lineage,
  target: RestoreTarget,
): StoreBackup | undefined {
  const usable = backups.filter((backup) => isInTimelineHistory(backup, lineage));
  switch (target.kind) {
    case 'latest':
      return usable.at(-1);
    case 'time':
      return usable.findLast(({ endedMs }) => endedMs <= target.atMs);
    case 'lsn':
      return usable.findLast(({ end }) => end <= target.at);
    case 'name':
      return usable[0];
  }
}
