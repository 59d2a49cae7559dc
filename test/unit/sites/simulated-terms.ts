// What a simulated pair is made of: its rules, its nodes, its times.
import type { Facts, SiteState, ServerState } from '../../../sites/rules/facts.ts';
import { buildRestartedVoter, type LyingWitnessLimit, type VoterReports } from '../../../sites/lease/voter.ts';
import {
  calculateRequestTimeoutMs,
  removeImplausibleReports,
  isStaleRequest,
  calculateLeaseMs,
  isAcquisitionGranted,
  isRenewalGranted,
  calculateNextEpoch,
  calculateHolderLeaseMs,
} from '../../../sites/lease/majority.ts';
import { siteNames, type SiteName } from '../../../sites/config/site-name.ts';
import { planEpochAcquisition } from '../../../sites/rules/steps/shared.ts';
import { seals } from './simulated-seals.ts';

const always = (): boolean => true;

/** The rules that carry the promise; a variant breaks one of them. */
export const rules = {
  isAcquisitionGranted,
  isRenewalGranted,
  holderLeaseMs: calculateHolderLeaseMs,
  started: buildRestartedVoter,
  begins: planEpochAcquisition,
  isStaleRequest,
  explained: removeImplausibleReports,
  nextEpoch: calculateNextEpoch,
  ...seals,
  lying: 1 as LyingWitnessLimit,
  givesWayToSql: false,
  extends: true,
};
export type Rules = typeof rules;

const highest = ({ reports, state }: Pick<Facts, 'reports' | 'state'>): number => {
  const known = reports === undefined ? [] : [reports.own, reports.other, ...reports.witnesses];
  return 1 + Math.max(state.epoch, state.requested, ...known.map((view) => view?.epoch ?? 0));
};

/** Rules that are known to fail, by the names under which they are played. */
export const variants: Readonly<Record<string, { readonly what: string; readonly rules: Partial<Rules> }>> = {
  ours: { what: 'the rules of the pair', rules: {} },
  'sql-gives-way': {
    what: 'a primary ends when the other server says that it was promoted later',
    rules: { givesWayToSql: true },
  },
  'unsealed-direction': {
    what: 'the seal names no voter: one can be made to answer for another',
    rules: { opensElsewhere: always },
  },
  'unsealed-number': { what: 'what was heard can be said again', rules: { opensAgain: always, answersAgain: always } },
  'shared-secret': { what: 'a witness has the secret of the sites', rules: { opensForged: always } },
  'majority-begins': {
    what: 'an epoch is requested with a majority of the witnesses, though one may lie',
    rules: { lying: 0 },
  },
  'any-epoch': {
    what: 'an epoch follows the highest that any voter names',
    rules: { explained: (reports: VoterReports) => reports, nextEpoch: highest },
  },
};

export type Tally = {
  promotions: number;
  openings: number;
  cuts: number;
  crashes: number;
  switchovers: number;
  failovers: number;
  rejoins: number;
  rogues: number;
  lies: number;
  misled: number;
  replayed: number;
  forged: number;
};
export const noTally: Tally = {
  promotions: 0,
  openings: 0,
  cuts: 0,
  crashes: 0,
  switchovers: 0,
  failovers: 0,
  rejoins: 0,
  rogues: 0,
  lies: 0,
  misled: 0,
  replayed: 0,
  forged: 0,
};
export type End = { readonly violation: string | undefined; readonly served: boolean; readonly tally: Tally };

/** As impatient as the file allows: it leaves the least time for anything to go wrong unseen. */
export const failover = { interval: 1, failures: 1 };
export const leaseMs = calculateLeaseMs(failover);
export const askMs = calculateRequestTimeoutMs(leaseMs);
/**
 * Clocks: at most this much too fast or too slow. Of the quarter that the holder gives away, the rest is for late
 * steps.
 */
export const drift = 0.04;
/** An attempt raises the epoch by no more: one, beyond what a single witness can claim. */
export const mostStep = 1001;
export const witnessNames = ['w1', 'w2', 'w3'] as const;
export type Witness = (typeof witnessNames)[number];
export type Node = SiteName | Witness;
export const voterNames: readonly Node[] = [...siteNames, ...witnessNames];

export type Site = {
  readonly name: SiteName;
  on: boolean;
  boot: number;
  server: ServerState;
  asStandby: boolean;
  timeline: number;
  state: SiteState;
  /** In true time. */
  openUntil: number;
  busy: boolean;
  /** The site's watch looks and acts; nothing else does so meanwhile. */
  working: boolean;
};
