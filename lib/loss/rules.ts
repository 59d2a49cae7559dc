// Which discarded WAL an administrator must hear of, and in which words. Pure.
import type { ChangeEntry } from '../changes/entry.ts';
import type { DiscardedWal, LossItem } from './item.ts';

/** A node keeps this many of its newest folders, and each older one that is not settled. */
export const keptFolders = 10;

/** True if the WAL is proved to have no commit, or an administrator has confirmed its loss. */
export function isSettled({ discarded: { commits, isComplete }, confirmed }: LossItem): boolean {
  return confirmed !== undefined || (commits === 0 && isComplete);
}

/** A commit's time is in the zone of its node, and no zone is further from UTC. */
const maxZoneOffsetMs = 14 * 3_600_000;

/** These can promote a standby other than the one for which the commits have waited. */
const forcingCommands = ['cfha failover', 'cfha start'];

export function mayBeAcknowledged(
  { isSynchronous, last, savedMs }: DiscardedWal,
  changes: readonly Pick<ChangeEntry, 'command' | 'beganMs'>[],
): boolean {
  const fromMs = last === undefined ? 0 : Date.parse(`${last.slice(0, 19)}Z`) - maxZoneOffsetMs;
  const isForced = changes.some(
    ({ command, beganMs }) => forcingCommands.includes(command) && beganMs >= fromMs && beganMs <= savedMs,
  );
  return !isSynchronous || isForced;
}

export function describeDiscardedWal({ node, folder, commits, isComplete, first, last }: DiscardedWal): string {
  const count = `${commits}${isComplete ? '' : ' or more'} ${commits === 1 && isComplete ? 'commit' : 'commits'}`;
  const span = first === last ? `, made at ${first}` : `, made from ${first} to ${last}`;
  return `${count} that only ${node} had${first === undefined ? '' : span}; the WAL is in ${folder} on ${node}`;
}
