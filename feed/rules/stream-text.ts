// Formats the status of feeds for administrators and for logs.
import { formatSize } from '../../lib/units/size.ts';
import type { FeedStatus } from './stream.ts';

export function formatFeedStatus(feed: FeedStatus): string {
  const { region, state, reason, todo, failover, errors, tables } = feed;
  const unfinished = Object.entries(tables).filter(([, table]) => table !== 'r');
  const conflicts = Object.entries(feed.conflicts).filter(([, count]) => count > 0);
  return [
    `region ${region}: ${state}, ${Object.keys(tables).length} tables${reason === undefined ? '' : `: ${reason}`}`,
    `  backlog:   ${formatBacklog(feed)}`,
    `  WAL:       ${formatRetention(feed)}`,
    `  failover:  ${failover.isReady ? 'ready' : 'not ready'}: ${failover.reason}`,
    ...feed.differences.filter(({ text }) => text !== reason).map(({ text }) => `  needs init: ${text}`),
    ...unfinished.map(([name, table]) => `  ${name}: ${tableStateTexts[table]}`),
    ...(errors === undefined || errors === 0 ? [] : [`  errors:    ${errors} since the statistics were reset`]),
    ...(conflicts.length === 0
      ? []
      : [`  conflicts: ${conflicts.map(([kind, count]) => `${count} ${kind}`).join(', ')}`]),
    ...(todo === undefined ? [] : [`  to do:     ${todo}`]),
  ]
    .map((line) => `${line}\n`)
    .join('');
}

const tableStateTexts = {
  i: 'waits for its initial copy',
  d: 'is being copied',
  f: 'copied, catching up',
  s: 'copied, catching up',
  r: 'streams',
};

export function formatBacklog({ backlogBytes, backlogSeconds, backlogTransactions = 0 }: FeedStatus): string {
  if (backlogBytes === undefined) return 'not known';
  const age = backlogSeconds === undefined ? '' : `, ${backlogSeconds.toFixed(1)} s`;
  return `${formatSize(backlogBytes)}${age}${backlogTransactions === 0 ? '' : `, at most ${backlogTransactions} transactions`}`;
}

/**
 * Returns how much WAL the region retains for the global database, and the time until the slot would reach its limit.
 */
export function formatRetention({ retainedBytes, walLimitBytes, secondsToLimit }: FeedStatus): string {
  if (retainedBytes === undefined) return 'not known';
  const limit =
    walLimitBytes === undefined ? 'no limit: the disk of the region can fill' : `limit ${formatSize(walLimitBytes)}`;
  const left =
    secondsToLimit === undefined ? '' : `, reached after ${formatDuration(secondsToLimit)} without the global database`;
  return `the slot retains ${formatSize(retainedBytes)}; ${limit}${left}`;
}

function formatDuration(seconds: number): string {
  if (seconds < 120) return `${seconds} s`;
  if (seconds < 7200) return `${Math.floor(seconds / 60)} min`;
  return seconds < 172_800 ? `${Math.floor(seconds / 3600)} h` : `${Math.floor(seconds / 86_400)} days`;
}

/** The region's WAL write position, and the position that the global database has confirmed, in bytes. */
export type WalPositions = { readonly written: number; readonly confirmed: number };

/**
 * Returns a status line in the format that CloudForms writes to its application log, evm.log. The three numbers are
 * bytes of WAL: the backlog, and the WAL written and confirmed since the previous line. In CloudForms' own lines, the
 * same three fields count rows, not bytes.
 */
export function formatReplicationStatus(last: WalPositions, now: WalPositions): string {
  const count = (bytes: number) => Math.max(0, bytes);
  return `Replication Status: Current Backlog=[${count(now.written - now.confirmed)}], Added=[${count(now.written - last.written)}], Deleted=[${count(now.confirmed - last.confirmed)}]`;
}

/**
 * Returns the time until the slot is lost if the backlog keeps growing by `grownBytes` every `seconds`. Returns '' if
 * the backlog has not grown, or the slot has no limit.
 */
export function formatTimeUntilSlotLoss(grownBytes: number, seconds: number, safeBytes: number | undefined): string {
  if (safeBytes === undefined || grownBytes <= 0) return '';
  return `; at this rate the slot is lost in ${formatDuration(Math.max(0, Math.floor((safeBytes / grownBytes) * seconds)))}`;
}
