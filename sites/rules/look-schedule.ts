// Decides when `cfha sites watch` next reads the state of both sites (a "look"), and whether a failed check counts
// toward `failover.failures`.
import type { Facts, Step } from './facts.ts';
import { calculateLeaseMs } from '../lease/majority.ts';
import { isStorageStalled } from './serving/own-storage.ts';

export type LookResult = { readonly facts: Facts; readonly steps: readonly Step[] };

type FailoverTiming = { readonly interval: number; readonly failures: number };

/**
 * `beganMs`: when the latest look started. `countedMs`: the start of the latest look in which a failed check would have
 * counted toward `failover.failures`. Both are times of the monotonic clock, in ms.
 */
export type LookTimes = { readonly beganMs: number; readonly countedMs: number };

/**
 * Whether a failed check in this look counts toward `failover.failures`. `cfha sites watch` may check more often than
 * `failover.interval`, but counts only one failure per interval. 90 % of the interval (900 ms per second) is enough, so
 * that a slightly early check still counts.
 */
export function isFailureCountDue({ interval }: FailoverTiming, { beganMs, countedMs }: LookTimes): boolean {
  return beganMs - countedMs >= interval * 900;
}

/**
 * Returns when the next look starts (monotonic clock, ms). A standby looks once per `failover.interval`. A site that
 * might hold the lease looks at least six times per lease duration. One lost renewal request then does not make the
 * lease expire.
 */
export function calculateNextLookMs(
  failover: FailoverTiming,
  last: LookResult | undefined,
  looks: LookTimes & { /** Whether the pair has witnesses. */ hasWitnesses: boolean },
): number {
  const interval = failover.interval * 1000;
  if (looks.hasWitnesses ? mayHoldLease(last) : isServerInTrouble(last))
    return looks.beganMs + Math.min(interval, calculateLeaseMs(failover) / 6);
  const dueMs = (last === undefined ? looks.beganMs : looks.countedMs) + interval;
  return last !== undefined && needsEvidenceSoon(last.facts)
    ? Math.min(dueMs, looks.beganMs + calculateLeaseMs(failover) / 3)
    : dueMs;
}

/**
 * Whether this host holds the lease, or might need it soon. Pacemaker may promote a node of a region at any time,
 * unless the region streams from the other site.
 */
function mayHoldLease(last: LookResult | undefined): boolean {
  if (last?.facts.server !== 'standby') return true;
  const { facts, steps } = last;
  const isPromotable = facts.region !== undefined && facts.region.role !== 'following';
  return isPromotable || steps.some((step) => step.do === 'renew lease' || step.do === 'promote');
}

function isServerInTrouble(last: LookResult | undefined): boolean {
  return (
    last !== undefined &&
    (last.facts.server === 'hung' ||
      last.facts.hasCrashed === true ||
      last.facts.isHandingOver === true ||
      isStorageStalled(last.facts))
  );
}

/** Frequent looks prove sooner that a standby is current, and that a lost site has had no lease: see loss/bound.ts. */
function needsEvidenceSoon({ startsAs, other, loss, reports, state, limit, isOtherShut }: Facts): boolean {
  if (isOtherShut === true) return true;
  if (other.answers) return startsAs === 'standby' && loss.ms === undefined;
  return reports !== undefined && state.failures + 1 >= limit;
}
