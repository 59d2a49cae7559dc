// Decides how the watch brings this site's server back, and when.
import type { DivergenceEvidence } from '../../../agent/rules/rejoin/divergence.ts';
import { findOtherSite } from '../../config/site-name.ts';
import { isEpochSuperseded, isLeaseRunning } from '../../lease/majority.ts';
import { answersAsPrimary, answersAsStandby, takesOverByItself, type Facts, type RegionFacts } from '../facts.ts';
import { holdsLastEpoch } from '../step-down.ts';
import { isStorageStalled } from './own-storage.ts';

/** `restart`: in the role that the server had. `rejoin`: as a standby of the other site. */
export type Repair = 'restart' | 'rejoin';

export function findRepair(facts: Facts): Repair | undefined {
  if (facts.isPaused === true || isStorageStalled(facts) || facts.startsAs === 'nothing') return undefined;
  if (needsRejoin(facts)) return 'rejoin';
  return isHandoverOpen(facts) || (facts.staysStopped !== true && mayRestart(facts)) ? 'restart' : undefined;
}

/**
 * The command that would promote the other site, or start this one again, may have died with its host. Only witnesses
 * can prove that it has ordered no promotion.
 */
function isHandoverOpen(facts: Facts): boolean {
  const { isHandingOver, server, reports } = facts;
  if (isHandingOver !== true || server !== 'stopped' || reports === undefined) return false;
  return !hasHandoverEnded(facts) && mayRestartAsPrimary(facts);
}

export function hasHandoverEnded({ server, other, streams }: Facts): boolean {
  return server === 'primary' || streams || answersAsPrimary(other);
}

function mayRestart(facts: Facts): boolean {
  const { hasCrashed, isRewindInterrupted, startsAs } = facts;
  return hasCrashed === true && isRewindInterrupted !== true && (startsAs === 'standby' || mayRestartAsPrimary(facts));
}

/** Without witnesses, nothing would keep the clients from a primary that starts while its standby is being promoted. */
function mayRestartAsPrimary(facts: Facts): boolean {
  const { reports, other, state } = facts;
  const there = findOtherSite(facts.site);
  if (reports === undefined) return answersAsStandby(other) && !takesOverByItself({ ...facts, site: there });
  const isNamedThere = reports.other?.holder === facts.site && reports.other.epoch === state.epoch;
  return holdsLastEpoch(facts) || isNamedThere;
}

/** An answer of the other server is not authenticated, so the witnesses must confirm that it serves. */
function needsRejoin(facts: Facts): boolean {
  const { rejoins, reports, other, site, state } = facts;
  if (rejoins !== true || reports === undefined || !answersAsPrimary(other)) return false;
  const isOtherServing =
    isEpochSuperseded(reports, site, state.epoch) && isLeaseRunning(reports, findOtherSite(site), site);
  return (
    isOtherServing && (facts.region === undefined ? isServerDetached(facts) : isRegionDetached(facts, facts.region))
  );
}

/** A standby that an administrator has stopped stays stopped. */
function isServerDetached({ server, streams, startsAs, isRejoinUnfinished }: Facts): boolean {
  if (server === 'standby') return !streams;
  return server === 'stopped' && (startsAs === 'primary' || isRejoinUnfinished === true);
}

/** A rejoin needs all nodes of a region, so one node is enough to start it. */
function isRegionDetached({ server }: Facts, { role = 'following', isPaused, isFirstNode }: RegionFacts): boolean {
  return isFirstNode === true && isPaused !== true && server !== 'primary' && role !== 'following';
}

/** What the watch remembers of its repairs. The times are those of the monotonic clock. */
export type RepairPace = {
  /** The repair that the last look has found, and since when the site has needed it without progress. */
  readonly needed?:
    { readonly repair: Repair; readonly sinceMs: number; readonly walEnd: bigint | undefined } | undefined;
  readonly last?: RepairAttempt | undefined;
};

/** `count`: the attempts of this repair in a row. */
export type RepairAttempt = { readonly repair: Repair; readonly count: number; readonly atMs: number };

/** A running standby connects again by itself. A region may be the object of a switchover's rejoin on another node. */
const patienceMs = 30_000;
const firstPauseMs = 15_000;
/** A rejoin that fails may have copied all data between the data centres. */
const longestPauseMs: Readonly<Record<Repair, number>> = { restart: 300_000, rejoin: 3_600_000 };
/** A server that has run for this time is in no series of crashes. */
const stableMs = 120_000;

/**
 * Returns the repair that is due now, if any. The pauses double, so a server that crashes again and again is left to a
 * takeover.
 */
export function paceRepair(before: RepairPace, facts: Facts, nowMs: number): RepairPace & { readonly due?: Repair } {
  const repair = findRepair(facts);
  if (repair === undefined)
    return { last: before.last && !hasHealed(before.last, facts, nowMs) ? before.last : undefined };
  const needed = continueNeed(before, { repair, sinceMs: nowMs, walEnd: facts.walEnd });
  const { count, atMs } = before.last?.repair === repair ? before.last : { count: 0, atMs: -Infinity };
  const pauseMs = Math.min(firstPauseMs * 2 ** (count - 1), longestPauseMs[repair]);
  const isDue = nowMs >= Math.max(needed.sinceMs + selectPatienceMs(facts), atMs + pauseMs);
  return isDue ? { due: repair, last: { repair, count: count + 1, atMs: nowMs } } : { needed, last: before.last };
}

/** A living switchover gets its epoch, or starts this site again, within this time. */
const switchoverMs = 50_000;
/** The other site may only be slow to answer. */
const silenceMs = 5000;

function selectPatienceMs(facts: Facts): number {
  if (isHandoverOpen(facts)) return facts.other.answers ? switchoverMs : silenceMs;
  return facts.server === 'stopped' && facts.region === undefined ? 0 : patienceMs;
}

function continueNeed({ needed }: RepairPace, fresh: NonNullable<RepairPace['needed']>): typeof fresh {
  return needed?.repair === fresh.repair && needed.walEnd === fresh.walEnd ? needed : fresh;
}

export const isServerHealed = ({ server, streams }: Facts): boolean => streams || server === 'primary';

function hasHealed({ repair, atMs }: RepairAttempt, facts: Facts, nowMs: number): boolean {
  return isServerHealed(facts) && (repair === 'rejoin' || nowMs - atMs >= stableMs);
}

/**
 * Whether a rejoin needs no administrator. Only a promotion explains WAL that the primary lacks. Without one, the
 * primary has gone back in time, as after the restore of a snapshot, and this site has the only copy of those commits.
 */
export function mayRejoinUnattended(evidence: DivergenceEvidence): boolean {
  if (evidence.verdict !== 'diverged') return evidence.verdict === 'same history';
  return evidence.forkUnknown === undefined && evidence.primaryTimeline > evidence.timeline;
}
