// The sync-point of a standby is the primary's end of WAL at the time when commits or subscribers started to wait for
// that standby. All WAL that was sent or acknowledged before that wait started lies before the sync-point. So a standby
// that has flushed the WAL up to its sync-point has caught up.
import { formatLsnDigits, type Lsn } from '../../../lib/postgres/wal/lsn.ts';
import type { ServerStatus } from '../../../lib/postgres/server/queries.ts';
import type { RuleArguments } from '../../decision.ts';
import type { Step } from '../../steps.ts';
import { readAttribute, setAttribute } from '../attributes.ts';

/** The ends of WAL that standbys have flushed, and how many of them must be past the sync-point. */
export type CatchUpPositions = { readonly flushed: readonly (Lsn | undefined)[]; readonly needed: number };

/**
 * Returns undefined once enough standbys have flushed the WAL up to the sync-point of `peer`. Until then returns the
 * steps to run while waiting: the step that sets a missing sync-point, or none. Call this function only after the
 * server has started to wait for the standbys.
 */
export function awaitSyncPoint(
  peer: string,
  { flushed, needed }: CatchUpPositions,
  { snapshot, call, answer }: RuleArguments & { readonly answer: ServerStatus },
): readonly Step[] | undefined {
  if (answer.written === undefined) return [];
  const since = readAttribute(snapshot, call, { node: peer, key: 'syncPoint' });
  const value = formatLsnDigits(answer.written);
  if (since === undefined) return setAttribute(snapshot, call, { node: peer, key: 'syncPoint', value, must: true });
  const caughtUp = flushed.filter((lsn) => lsn !== undefined && formatLsnDigits(lsn) >= since);
  return caughtUp.length >= needed ? undefined : [];
}

/**
 * Returns the step that deletes the attribute `sync-point` of a standby. The next wait for that standby must start from
 * a newer LSN.
 */
export function deleteSyncPoint(peer: string, { snapshot, call }: RuleArguments): readonly Step[] {
  return setAttribute(snapshot, call, { node: peer, key: 'syncPoint', value: undefined });
}
