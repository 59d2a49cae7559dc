// Summarises the status of a pair of sites for `cfha sites status`: where clients can write, the lag, and what to do.
import type { StatusExitCode } from '../../status/report/region-status.ts';
import { findOtherSite, siteNames } from '../config/site-name.ts';
import { buildPairAnswers, type PairAnswers } from '../status/answers.ts';
import type { SiteEvidence, SiteTests } from '../status/judge/evidence.ts';
import { judgePair, selectSiteTodo } from '../status/judge/judgement.ts';
import { derivePair } from '../status/judge/pair.ts';
import type { Promotion, ReportOf, SiteView } from '../status/judge/site-view.ts';
import { answersAsPrimary, refusesCheck, takesOverByItself, type Facts } from './facts.ts';
import { summarizeRetention, type RetainedWal } from '../wal-retention/policy.ts';
import type { VoterReports } from '../lease/voter.ts';
import { describeExcessiveLoss } from './loss/bound.ts';
import { hasStreamedFromLastPrimary } from './role-change.ts';
import { holdsUnusedEpoch, isOtherSiteRogue } from './step-down.ts';
import { listPairPromises } from './pair-promises.ts';
import { canFollowOtherSite, isPeerAcceptingClients } from './region.ts';
import { isTooFarBehind, selectNextAction, type Symptoms } from './advice/next-action.ts';
import { isLeaseRunning, countWitnessesNeeded } from '../lease/majority.ts';

/** `here`: the end of WAL on this site. `sent`: on a primary, the LSN up to which the standby has flushed the WAL. */
type WalPositions = { readonly here: bigint | undefined; readonly sent: bigint | undefined };

/** Returns how many bytes of the primary's WAL the standby has not received; undefined if unknown. */
export function calculateLagBytes(facts: Facts, { here, sent }: WalPositions): bigint | undefined {
  const { server, other } = facts;
  if (server === 'primary') return calculateUnreceivedBytes(here, sent);
  return facts.streams && canFollowOtherSite(facts) && answersAsPrimary(other)
    ? calculateUnreceivedBytes(other.position, here)
    : undefined;
}

function calculateUnreceivedBytes(written: bigint | undefined, received: bigint | undefined): bigint | undefined {
  if (written === undefined || received === undefined) return undefined;
  return written > received ? written - received : 0n;
}

/**
 * What the status needs in addition to `Facts`: the end of WAL on both sites, the lag, the port test and the retained
 * WAL.
 */
type Measurements = Symptoms & {
  readonly here: string | undefined;
  readonly there: string | undefined;
  readonly seconds: number | undefined;
  readonly kept?: RetainedWal | undefined;
  readonly promotion?: Promotion | undefined;
  readonly witnessAddresses?: readonly string[] | undefined;
  readonly archive?: readonly string[];
  readonly tests?: SiteTests;
  /** What the other hosts report, if they were asked. */
  readonly others?: readonly ReportOf<SiteView>[];
};

/** `code`: 0: healthy; 3: clients can write, but a failover is not possible; 4: clients cannot write. */
export type PairStatus = SiteView & { readonly code: StatusExitCode };
export type JudgedSiteStatus = PairStatus & PairAnswers;

export function summarizePairStatus(facts: Facts, seen: Measurements): JudgedSiteStatus {
  const view = summarizeSiteView(facts, seen);
  const { others = [] } = seen;
  const judgement = judgePair(derivePair([{ host: view.here.host, status: view }, ...others]));
  const answers = buildPairAnswers(judgement);
  return {
    ...view,
    ...answers,
    writable: answers.code === 4 ? 'nowhere' : selectServingPlace(view),
    todo: selectSiteTodo(judgement, view),
  };
}

/** The other site may report that it serves, although its server does not answer this site. */
const selectServingPlace = ({ writable }: SiteView): SiteView['writable'] =>
  writable === 'nowhere' ? 'there, if its gate is open' : writable;

/**
 * A lag needs the positions of both servers, so a stream may flow without one. A receiver outlives a lost primary for a
 * while.
 */
function judgeStream(facts: Facts, lag: bigint | undefined): NonNullable<SiteEvidence['stream']> {
  const { server, timeline, streams, other } = facts;
  if (lag !== undefined) return 'flows';
  if (timeline === undefined) return server === 'stopped' ? 'broken' : 'unknown';
  if (!streams || other.answers || !canFollowOtherSite(facts)) return 'broken';
  return refusesCheck(other) ? 'flows' : 'unknown';
}

function gatherEvidence(facts: Facts, seen: Measurements): SiteEvidence {
  const { lag = 0n } = seen;
  const asStandby = { ...facts, loss: { ...facts.loss, ms: undefined, bytes: Number(lag) } };
  const ofPrimary = lag > facts.lossLimit.bytes ? describeExcessiveLoss(asStandby) : undefined;
  return {
    ...seen.tests,
    admits: findWritableSite(facts),
    next: selectNextAction(facts, seen),
    successors: siteNames.filter((site) => takesOverByItself({ ...facts, site })),
    isPaused: facts.isPaused === true,
    isRegionPaused: facts.region?.isPaused === true,
    isOtherShut: facts.isOtherShut === true,
    isOtherSilent: !facts.other.answers && !refusesCheck(facts.other),
    stream: judgeStream(facts, seen.lag),
    isEligible: hasStreamedFromLastPrimary(facts),
    excessiveLoss: isTooFarBehind(facts) ? describeExcessiveLoss(facts) : ofPrimary,
    storage: facts.storage,
  };
}

function summarizeSiteView(facts: Facts, seen: Measurements): SiteView {
  const { hosts, site, server, gate, timeline, state, other, reports } = facts;
  const evidence = gatherEvidence(facts, seen);
  const host = hosts[findOtherSite(site)];
  const lag = seen.lag === undefined ? {} : { lag: { bytes: seen.lag.toString(), seconds: seen.seconds } };
  return {
    here: { ...summarizeHost(facts), site, server, gate, timeline, position: seen.here, epoch: state.epoch },
    there: other.answers
      ? { host, server: other.inRecovery ? 'standby' : 'primary', timeline: other.timeline, position: seen.there }
      : { host, server: `${refusesCheck(other) ? 'runs, but fails the check' : 'does not answer'} (${other.because})` },
    ...lag,
    ...(reports === undefined
      ? { promises: listPairPromises(facts.needsConfirmation === true) }
      : { witnesses: summarizeWitnesses(reports, seen), lease: summarizeLease(facts, reports) }),
    ...summarizeMeasurements(seen),
    writable: evidence.admits,
    todo: evidence.next?.sentence ?? 'nothing',
    evidence,
  };
}

function summarizeHost({ hosts, site, region }: Facts): Pick<PairStatus['here'], 'host' | 'region'> {
  if (region === undefined) return { host: hosts[site] };
  const { node, role } = region;
  return { host: node, region: { name: hosts[site], ...(role && { role }) } };
}

const summarizeMeasurements = ({ outside, kept, watch, guard, promotion, archive }: Measurements) => ({
  ...(archive === undefined ? {} : { archive }),
  ...(outside === undefined ? {} : { outside }),
  ...(kept === undefined ? {} : { kept: summarizeRetention(kept) }),
  ...(watch === undefined ? {} : { watch }),
  ...(guard === undefined ? {} : { guard }),
  ...(promotion === undefined ? {} : { promotion }),
});

function summarizeLease({ hosts, site }: Facts, reports: VoterReports): NonNullable<PairStatus['lease']> {
  const holder = siteNames.find((name) => isLeaseRunning(reports, name, site));
  return { holder: holder === undefined ? null : hosts[holder], ownVoter: reports.own !== undefined };
}

function summarizeWitnesses(
  { witnesses, lying }: VoterReports,
  { witnessAddresses }: Measurements,
): NonNullable<PairStatus['witnesses']> {
  const answer = witnesses.filter((view) => view !== undefined);
  return {
    answer: answer.length,
    of: witnesses.length,
    needed: countWitnessesNeeded(witnesses.length, lying),
    epoch: Math.max(0, ...answer.map(({ epoch }) => epoch)),
    ...(witnessAddresses && { silent: witnessAddresses.filter((_, index) => witnesses[index] === undefined) }),
  };
}

const isOtherSitePrimary = (facts: Facts): boolean =>
  answersAsPrimary(facts.other) || (refusesCheck(facts.other) && facts.streams && canFollowOtherSite(facts));

function findWritableSite(facts: Facts): PairStatus['writable'] {
  const { server, gate } = facts;
  if (server === 'primary' && gate === 'open') return 'here';
  if (isOtherSiteRogue(facts) || holdsUnusedEpoch(facts)) return 'nowhere';
  if (isPeerAcceptingClients(facts)) return 'in this region';
  return isOtherSitePrimary(facts) ? 'there, if its gate is open' : 'nowhere';
}
