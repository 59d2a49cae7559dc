// Bounds what a promotion of this standby would lose. At each look, the standby samples the end of the primary's WAL.
// Once it has received the WAL up to a sample, it has every commit from before that sample.
import { lagLimits } from '../../../lib/postgres/lag-limits.ts';
import { formatSize, megabyte } from '../../../lib/units/size.ts';
import type { PairSpec } from '../../config/schema.ts';
import { calculateEpochWaitMs, calculateLeaseMs } from '../../lease/majority.ts';
import {
  answersAsPrimary,
  passesCheck,
  takesOverByItself,
  type Facts,
  type LossLimit,
  type PossibleLoss,
  type ReceiverMessage,
} from '../facts.ts';
import { canFollowOtherSite } from '../region.ts';
import { calculateShutLimitMs } from '../serving/other-site.ts';
import { isStorageStalled } from '../serving/own-storage.ts';

/** `ageMs`: for how long the other site may have committed since the sample. */
type Sample = { readonly position: bigint; readonly ageMs: number };

/** What a standby remembers from one look to the next. */
export type Evidence = {
  /** The newest sample that this standby has reached, if any, and the later ones. */
  readonly samples: readonly Sample[];
  readonly ownEnd?: bigint | undefined;
  /** The last end of WAL that the primary has reported, on any timeline. */
  readonly primaryEnd?: bigint | undefined;
  /** Whether the voters have proved at the last look that the other site had no lease. */
  readonly wasClosed: boolean;
  /** The time since the first of the looks in a row that got no sign of life. */
  readonly silentMs?: number | undefined;
  /** For how long the other site's primary has been shut to its clients, while this standby was ready to replace it. */
  readonly shutMs?: number | undefined;
};

export const noEvidence: Evidence = { samples: [], wasClosed: false };

export type Observation = {
  readonly facts: Omit<Facts, 'loss' | 'lossLimit'>;
  readonly ownEnd: bigint | undefined;
  readonly message: ReceiverMessage | undefined;
  /** The time from the end of the last look to the end of this one, and the duration of this one. */
  readonly elapsedMs: number;
  readonly lookMs: number;
  readonly leaseMs: number;
};

const maxSamples = 64;

export function updateEvidence(before: Evidence, seen: Observation): Evidence {
  const { facts, lookMs } = seen;
  if (facts.startsAs !== 'standby') return noEvidence;
  const openMs = measureOpenTime(before, seen);
  const samples = before.samples.map(({ position, ageMs }) => ({ position, ageMs: ageMs + openMs }));
  const sample = takeSample(before, seen);
  if (sample !== undefined && isComparable(facts)) samples.push({ ...sample, ageMs: sample.ageMs + lookMs });
  const ownEnd = seen.ownEnd ?? before.ownEnd;
  return {
    samples: pruneSamples(samples, ownEnd),
    ownEnd,
    primaryEnd: sample?.position ?? before.primaryEnd,
    wasClosed: isOtherSiteClosed(facts),
    silentMs: measureSilence(before, seen),
    shutMs: measureShutTime(before, seen),
  };
}

const isOtherSiteClosed = ({ reports, site }: Observation['facts']): boolean =>
  reports !== undefined && calculateEpochWaitMs(reports, site) === 0;

/**
 * A lease that was granted between two looks would still run at the second, unless they are more than a lease apart.
 */
function measureOpenTime({ wasClosed }: Evidence, { facts, elapsedMs, leaseMs }: Observation): number {
  return wasClosed && isOtherSiteClosed(facts) && elapsedMs <= leaseMs ? 0 : elapsedMs;
}

/** A primary that refuses the check still reports the end of its WAL in the stream. */
function takeSample(
  { samples, primaryEnd = 0n }: Evidence,
  { facts, message, elapsedMs }: Observation,
): Sample | undefined {
  const { other } = facts;
  if (answersAsPrimary(other) && other.position !== undefined) return { position: other.position, ageMs: 0 };
  const isNew = message !== undefined && (samples.length === 0 || message.ageMs <= elapsedMs);
  return isNew && message.primaryEnd >= primaryEnd ? { position: message.primaryEnd, ageMs: message.ageMs } : undefined;
}

/** The same LSN on another timeline, or in another system, is other WAL. */
function isComparable(facts: Observation['facts']): boolean {
  const { other, timeline, systemId } = facts;
  const isSameHistory = !answersAsPrimary(other) || (other.timeline === timeline && other.systemId === systemId);
  return canFollowOtherSite(facts) && isSameHistory;
}

/** Dropping a sample only overstates the loss. */
function pruneSamples(samples: readonly Sample[], ownEnd = -1n): readonly Sample[] {
  const reached = samples.findLastIndex(({ position }) => position <= ownEnd);
  const needed = samples.slice(Math.max(0, reached));
  return needed.length > maxSamples ? needed.filter((_, index) => index % 2 === 0) : needed;
}

function measureSilence({ silentMs }: Evidence, { facts: { other }, elapsedMs }: Observation): number | undefined {
  if (other.answers || other.isAlive === true) return undefined;
  return silentMs === undefined ? 0 : silentMs + elapsedMs;
}

/** A standby that still catches up loses less by waiting. */
function measureShutTime(before: Evidence, seen: Observation): number | undefined {
  if (seen.facts.isOtherShut !== true || isStorageStalled(seen.facts)) return undefined;
  const isUnbroken = seen.elapsedMs <= calculateShutLimitMs(seen.leaseMs) / 2 && !isCatchingUp(before, seen.ownEnd);
  return before.shutMs !== undefined && isUnbroken ? before.shutMs + seen.elapsedMs : 0;
}

const isCatchingUp = ({ ownEnd = 0n, primaryEnd = 0n }: Evidence, end = 0n): boolean =>
  end > ownEnd && end < primaryEnd;

/** Returns the facts that rest on several looks. */
export function concludeFromEvidence(evidence: Evidence, leaseMs: number): Pick<Facts, 'loss' | 'staysOtherShut'> {
  return {
    loss: calculatePossibleLoss(evidence),
    staysOtherShut: (evidence.shutMs ?? 0) >= calculateShutLimitMs(leaseMs),
  };
}

export function calculatePossibleLoss({ samples, ownEnd = 0n, primaryEnd = 0n, silentMs = 0 }: Evidence): PossibleLoss {
  const reached = samples.findLast(({ position }) => position <= ownEnd);
  return { ms: reached?.ageMs, bytes: Math.max(0, Number(primaryEnd - ownEnd)), silentMs };
}

const defaultMaxLossSeconds = 30;

/**
 * The time to detect a failure is added: a standby cannot know whether a silent primary commits. `failures`: see
 * `Facts.limit`.
 */
export function calculateLossLimit(failover: PairSpec['failover']): LossLimit {
  const { interval, failures, max_loss: seconds = defaultMaxLossSeconds, max_loss_mb: megabytes } = failover;
  const detectionMs = Math.max(calculateLeaseMs(failover), interval * (failures + 1) * 1000);
  return {
    ms: detectionMs + seconds * 1000,
    bytes: megabytes === undefined ? lagLimits.siteLoss : megabytes * megabyte,
  };
}

export function exceedsLossLimit({ loss, lossLimit }: Pick<Facts, 'loss' | 'lossLimit'>): boolean {
  return (loss.ms ?? Infinity) > lossLimit.ms || loss.bytes > lossLimit.bytes;
}

/**
 * Whether `cfha failover` needs `--accept-loss`. The WAL of a server that answers is compared instead. If a site
 * without witnesses always waits for an administrator, that wait does not count. Only the administrator can know since
 * when the other site is off.
 */
export function needsAcceptedLoss(facts: Facts): boolean {
  const { server, reports, loss, lossLimit } = facts;
  if (server !== 'standby' || (passesCheck(facts) && facts.isOtherRegion !== true)) return false;
  const alwaysWaits = reports === undefined && !takesOverByItself(facts);
  return exceedsLossLimit({ loss, lossLimit: { ...lossLimit, ms: lossLimit.ms + (alwaysWaits ? loss.silentMs : 0) } });
}

/** Adds the rest of the other site's lease, for a promotion that begins with a wait for its end. */
export function addRestOfLease(facts: Facts): Facts {
  const { loss, reports, site } = facts;
  const restMs = (reports && calculateEpochWaitMs(reports, site)) ?? 0;
  return loss.ms === undefined ? facts : { ...facts, loss: { ...loss, ms: loss.ms + restMs } };
}

export const noLoss: PossibleLoss = { ms: 0, bytes: 0, silentMs: 0 };

/** Returns the object of "may lose". */
export function describeLoss({ ms, bytes }: Pick<PossibleLoss, 'ms' | 'bytes'>): string {
  if (ms === 0 && bytes === 0) return 'no commit';
  const commits =
    ms === undefined ? 'the commits of an unknown time' : `the commits of up to ${Math.ceil(ms / 1000)} s`;
  return bytes === 0 ? commits : `${commits}, with at least ${formatSize(bytes)} of WAL`;
}

export function describeExcessiveLoss({ loss, lossLimit: { ms, bytes } }: Facts): string {
  return `a promotion may lose ${describeLoss(loss)}; the limits are ${Math.ceil(ms / 1000)} s (failover.max_loss, plus the time of the failed checks) and ${formatSize(bytes)} (failover.max_loss_mb)`;
}
