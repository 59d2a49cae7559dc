// Decides when a former primary can serve again only by an administrator's command.
import { isEpochSuperseded, isRenewalRefused } from '../../lease/majority.ts';
import { findSituation, type Situation } from '../classification.ts';
import { getOtherHostName, type Facts } from '../facts.ts';

/**
 * Whether this site has a primary's data, but has lost its epoch to a later one, and has no other site to follow. Its
 * server may be stopped. If the other site is lost for good, only `cfha failover` lets this site serve again.
 */
export function isStrandedPrimary(facts: Facts): boolean {
  const { other, reports, site, state } = facts;
  if (reports === undefined || other.answers || !hasPrimaryData(facts)) return false;
  if (isEpochSuperseded(reports, site, state.epoch)) return true;
  return isRenewalRefused(reports, site, state.epoch) && !mayGetEpochByItself(facts);
}

const hasPrimaryData = ({ server, startsAs, region, isRewindInterrupted }: Facts): boolean =>
  server === 'primary' ||
  (server === 'stopped' && startsAs === 'primary' && region === undefined && isRewindInterrupted !== true);

const situationsWithNewEpoch: readonly Situation[] = [
  'first epoch',
  'epoch granted',
  'epoch of the region',
  'unused epoch of the region',
];

/** Without Pacemaker's answer, the later epoch may be that of this node's own region. */
function mayGetEpochByItself(facts: Facts): boolean {
  const { region } = facts;
  if (region !== undefined && region.role === undefined) return true;
  return situationsWithNewEpoch.includes(findSituation({ ...facts, server: 'primary', gate: 'closed' }));
}

/** Says why a stranded primary gets no lease. */
export function describeLaterEpoch(facts: Facts): string {
  const { reports, site, state } = facts;
  const voters = reports === undefined ? [] : [reports.own, ...reports.witnesses];
  const epoch = Math.max(0, ...voters.map((report) => report?.epoch ?? 0));
  const isCertain = reports !== undefined && isEpochSuperseded(reports, site, state.epoch);
  return `${getOtherHostName(facts)} ${isCertain ? 'has' : 'may have'} taken over in epoch ${epoch}`;
}
