// Decides when a standby may replace a primary that answers its checks, but has no lease. The standby passes a closed
// gate; no client does.
import { findOtherSite } from '../../config/site-name.ts';
import { calculateEpochWaitMs, findAgreedEpoch } from '../../lease/majority.ts';
import { answersAsPrimary, type Facts } from '../facts.ts';
import { canFollowOtherSite } from '../region.ts';

type Seen = Pick<Facts, 'site' | 'server' | 'region' | 'other' | 'timeline' | 'systemId' | 'reports'>;

/** Whether this standby's own primary answers, although its lease has ended at enough voters for a takeover. */
export function hasOtherPrimaryNoLease(facts: Seen): boolean {
  const { site, other, reports, timeline, systemId } = facts;
  if (reports === undefined || !answersAsPrimary(other) || !canFollowOtherSite(facts)) return false;
  const isOwnPrimary = other.timeline === timeline && other.systemId === systemId;
  const hasLeaseEnded =
    findAgreedEpoch(reports)?.holder === findOtherSite(site) && calculateEpochWaitMs(reports, site) === 0;
  return isOwnPrimary && hasLeaseEnded;
}

/** A primary that has just started, or reaches its voters again, has this time to get its lease. */
export const calculateShutLimitMs = (leaseMs: number): number => Math.max(10_000, leaseMs);
