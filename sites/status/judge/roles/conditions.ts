// The conditions of the roles, and the remedy of each. They need the votes and the saved state, which only a host
// itself has, so each host tests them and reports the first that is broken. The judge chooses among the hosts. Pure.
import { act, type Remedy } from '../../../../status/judge/finding.ts';
import { findOtherSite } from '../../../config/site-name.ts';
import { findRenewedEpoch, isHolderByMajority, isLeaseRunning, isRenewalBlocked } from '../../../lease/majority.ts';
import { isWaitingForConfirmation, isWaitingForOtherRole } from '../../../rules/classification.ts';
import {
  answersAsPrimary,
  answersAsStandby,
  getOtherHostName,
  getOwnHostName,
  refusesCheck,
  takesOverByItself,
  type Facts,
} from '../../../rules/facts.ts';
import { describeExcessiveLoss, exceedsLossLimit, needsAcceptedLoss } from '../../../rules/loss/bound.ts';
import { rejoinWarning } from '../../../rules/loss/rejoin-warning.ts';
import {
  isBehindRegionFailover,
  isPeerAcceptingClients,
  isStandbyWithinRegion,
  needsNewEpoch,
} from '../../../rules/region.ts';
import { hasStreamedFromLastPrimary } from '../../../rules/role-change.ts';
import { isStorageStalled } from '../../../rules/serving/own-storage.ts';
import { nameOwnCommands } from '../../../rules/advised-commands.ts';
import { isOnFormerTimeline } from '../../../rules/streaming.ts';
import type { RoleAdvice } from '../site-view.ts';
import {
  type Symptoms,
  stepSeconds,
  watchLog,
  waitFor,
  inquire,
  runHere,
  runThere,
  describeCost,
  hasWitnessesForFailover,
  holdsOtherSiteLease,
  describeUnusedEpoch,
  adviseFailover,
} from './advice.ts';
import {
  findAutomaticRepair,
  findRecovery,
  findStrandedPrimary,
  findUnansweringServer,
  findStoppedServer,
  findIllegitimatePrimary,
} from './own-server.ts';

/** Returns undefined if the condition holds. */
type RoleCondition = (facts: Facts, seen: Symptoms) => RoleAdvice | undefined;

/** A cause comes before its effects. */
const ofServer: readonly RoleCondition[] = [
  findRecovery,
  findStrandedPrimary,
  findUnansweringServer,
  findStoppedServer,
  findIllegitimatePrimary,
];
const ofOtherSite: readonly RoleCondition[] = [
  findRefusedCheck,
  findMissingConfirmation,
  findMissingStandby,
  findContestedLease,
];
const ofTakeover: readonly RoleCondition[] = [findClosedGate, findTakeover, findTwoStandbys, findMissingStream];

/**
 * Returns undefined if the roles need nothing, or if the guard or the voters must be repaired first. Those have
 * conditions in takeover.ts.
 */
export function adviseOnRoles(facts: Facts, seen: Symptoms): RoleAdvice | undefined {
  const findFirst = (conditions: readonly RoleCondition[]): RoleAdvice | undefined =>
    conditions.map((find) => find(facts, seen)).find((advice) => advice !== undefined);
  const repair = findAutomaticRepair(facts, seen);
  if (repair !== undefined) return repair;
  if (seen.watch === 'stopped' || seen.guard === 'stopped') return findFirst([...ofServer, findStoppedWatch]);
  const ofRegion = findFirst([findRegionWithoutRole, findIdleNode, findFailoverInOtherRegion]);
  if (ofRegion !== undefined || isPeerAcceptingClients(facts)) return ofRegion;
  const hasVoters = hasWitnessesForFailover(facts) && (facts.reports === undefined || facts.reports.own !== undefined);
  return findFirst([...ofServer, ...ofOtherSite, ...(hasVoters ? ofTakeover : [])]);
}

/** For a node of a region. */
function findRegionWithoutRole(facts: Facts): RoleAdvice | undefined {
  const { region, reports, server, other, site, hosts } = facts;
  if (needsNewEpoch(facts))
    return {
      remedy: runHere('failover', facts),
      note: 'The voters no longer let this primary accept clients, and the other site has no primary',
    };
  if (region === undefined || reports === undefined) return undefined;
  const { node, role, disabledClone } = region;
  const isReplaced = answersAsPrimary(other) && isHolderByMajority(reports, findOtherSite(site));
  const isFollowing = role === 'following' && disabledClone === undefined;
  if (isReplaced && !isFollowing && server !== 'primary') return { remedy: runHere('rejoin', facts) };
  if (disabledClone !== undefined)
    return { remedy: act(`pcs resource enable ${disabledClone}`, node), note: `The region ${hosts[site]} is disabled` };
  return undefined;
}

function findIdleNode(facts: Facts): RoleAdvice | undefined {
  const { region, server, other, site, hosts } = facts;
  if (region === undefined || facts.reports === undefined) return undefined;
  const { node, role } = region;
  if (server === 'stopped') return inquire(`cfha status shows why PostgreSQL does not run on ${node}`);
  if (isPeerAcceptingClients(facts))
    return other.answers ? undefined : inquire(`find out why ${getOtherHostName(facts)} does not answer`);
  if (region.isPaused === true && role === 'following')
    return { remedy: act('cfha resume', node), note: 'A paused region does not take over' };
  if (isStandbyWithinRegion(facts)) return inquire(`cfha status shows why no node of ${hosts[site]} renews the lease`);
  return undefined;
}

function findFailoverInOtherRegion(facts: Facts): RoleAdvice | undefined {
  const { isOtherRegion, reports, server, other, site } = facts;
  if (isOtherRegion !== true || reports === undefined || server !== 'standby') return undefined;
  if (isPeerAcceptingClients(facts)) return undefined;
  const there = getOtherHostName(facts);
  if (isBehindRegionFailover(facts))
    return {
      remedy: { ...runHere('rejoin', facts), ifLasting: true },
      note: `Another node of ${there} is the primary now, and ${getOwnHostName(facts)} does not follow that node`,
      isTentative: true,
    };
  const otherSite = findOtherSite(site);
  const hasServed = isHolderByMajority(reports, otherSite) && findRenewedEpoch(reports, otherSite) > 0;
  if (!answersAsStandby(other) || !hasServed) return undefined;
  return inquire(
    `wait for the failover within ${there}, and run cfha status there. If it has a primary that this host cannot reach, run cfha switchover there; if no promotion is possible, run ${nameOwnCommands(facts).failover} here, ${describeCost(there)}`,
  );
}

/** It comes before a loss that the other site advises, because a running watch may make that needless. */
function findStoppedWatch(facts: Facts, { watch }: Symptoms): RoleAdvice | undefined {
  return watch === 'stopped' ? { remedy: act('systemctl start cfha-global-watch', getOwnHostName(facts)) } : undefined;
}

function findRefusedCheck(facts: Facts): RoleAdvice | undefined {
  const { other, reports, server } = facts;
  if (!refusesCheck(other)) return undefined;
  const action = `find out why ${getOtherHostName(facts)} runs, but fails the check (${other.because})`;
  if (isWaitingForOtherRole(facts))
    return inquire(`${action}: it may be the primary, so the port here stays closed until it answers or stops`);
  if (server === 'primary') return inquire(action);
  if (reports === undefined || holdsOtherSiteLease(facts))
    return inquire(`${action}: it is not replaced while it may be committing`);
  return undefined;
}

/** With `failover.automatic: false`, a primary blocks clients until the other site is its standby or confirmed off. */
function findMissingConfirmation(facts: Facts): RoleAdvice | undefined {
  if (!isWaitingForConfirmation(facts)) return undefined;
  const there = getOtherHostName(facts);
  return inquire(
    facts.other.answers
      ? `${there} is not the standby of this site, so the port stays closed to clients: run cfha rejoin for the site whose data you give up. ${rejoinWarning}`
      : `bring ${there} back; or switch ${there} off, then run cfha confirm-off ${there} here, ${describeCost(there)}`,
  );
}

function findMissingStandby(facts: Facts): RoleAdvice | undefined {
  if (facts.server !== 'primary' || facts.other.answers) return undefined;
  const there = getOtherHostName(facts);
  if (facts.gate !== 'open' && !hasWitnessesForFailover(facts))
    return inquire(
      `repair the network, or bring the witnesses or ${there} back: without their votes, this primary gets no lease`,
    );
  const inquiry = `find out why ${there} does not answer`;
  if (facts.rejoins === true) return inquire(`${inquiry}: after a crash or a reboot, it rejoins by itself`);
  return { remedy: { ...runThere('rejoin', facts), before: `${inquiry}, then` }, isTentative: true };
}

function findContestedLease(facts: Facts): RoleAdvice | undefined {
  const { server, gate, other, reports, site, state } = facts;
  if (reports === undefined || server !== 'primary') return undefined;
  // This state can last: if the witnesses disagree about which site was promoted last, neither site stops by itself.
  if (gate !== 'open' && answersAsPrimary(other))
    return inquire(
      `both sites run as primaries: run cfha rejoin for the site with the lower epoch (${nameOwnCommands(facts).status} --verbose), or for the second site if the epochs are equal. ${rejoinWarning}`,
    );
  if (!answersAsStandby(other) || !isRenewalBlocked(reports, site, state.epoch)) return undefined;
  return {
    remedy: runThere('switchover', facts),
    note: describeUnusedEpoch(getOtherHostName(facts), facts.hosts[site]),
  };
}

function findClosedGate({ server, gate }: Facts): RoleAdvice | undefined {
  if (server !== 'primary' || gate === 'open') return undefined;
  return inquire(`the port of the primary is closed to clients: ${watchLog} shows why`);
}

/** For a standby whose primary does not answer, or has no lease. */
function findTakeover(facts: Facts): RoleAdvice | undefined {
  const { server, reports, site, other } = facts;
  const there = getOtherHostName(facts);
  if (server !== 'standby' || other.answers) {
    if (facts.isOtherShut !== true) return undefined;
    return { remedy: waitForTakeover(facts) ?? act(`${watchLog} shows why the primary has no lease`, there) };
  }
  // A standby has the lease only during its promotion. A promotion that fails is repeated, so the advice names its log.
  if (reports !== undefined && isLeaseRunning(reports, site, site)) {
    const node = getOwnHostName(facts);
    return { remedy: { kind: 'act if stalled', step: 'the promotion', limit: stepSeconds, action: watchLog, node } };
  }
  const cause = holdsOtherSiteLease(facts) ? undefined : explainMissingTakeover(facts);
  if (cause !== undefined) return adviseFailover(facts, cause);
  const wait = waitForTakeover(facts);
  if (wait !== undefined) return { remedy: wait };
  return inquire(
    holdsOtherSiteLease(facts)
      ? `find out why ${there} does not answer this site: ${there} still holds the lease, so this site is not promoted`
      : `bring ${there} back, or see in /var/log/pgsql-standby-check-promote.log why this site is not promoted yet`,
  );
}

/** Returns why this standby waits for an administrator; undefined if it does not. */
function explainMissingTakeover(facts: Facts): string | undefined {
  const here = facts.hosts[facts.site];
  if (!hasStreamedFromLastPrimary(facts)) return `${here} has no record of streaming from it, and is not promoted`;
  if (needsAcceptedLoss(facts)) return describeExcessiveLoss(facts);
  return takesOverByItself(facts) ? undefined : `without failover.rejoin, ${here} is never promoted automatically`;
}

/** Returns a wait if only time separates this standby from its promotion. */
function waitForTakeover(facts: Facts): Remedy | undefined {
  const isHeld = facts.isPaused === true || facts.region?.isPaused === true || isStorageStalled(facts);
  if (isHeld || !takesOverByItself(facts) || !hasStreamedFromLastPrimary(facts) || exceedsLossLimit(facts))
    return undefined;
  // The count of failed checks still rises if the takeover fails, or if the other site keeps its lease.
  const limit = holdsOtherSiteLease(facts) ? facts.limit : 2 * facts.limit + 5;
  return facts.state.failures < limit ? waitFor(`the takeover by ${facts.hosts[facts.site]}`) : undefined;
}

function findTwoStandbys(facts: Facts): RoleAdvice | undefined {
  const { server, other, timeline = 0, walEnd = 0n } = facts;
  if (server !== 'standby' || !answersAsStandby(other)) return undefined;
  const isOtherNewer = other.timeline === timeline ? (other.position ?? 0n) > walEnd : other.timeline > timeline;
  const remedy = isOtherNewer ? runThere('failover', facts) : runHere('failover', facts);
  return {
    remedy,
    note: `Neither site is the primary, and no site has newer WAL than ${remedy.host}`,
    isTentative: true,
  };
}

function findMissingStream(facts: Facts, { lag }: Symptoms): RoleAdvice | undefined {
  const { server, other, timeline } = facts;
  if (lag !== undefined) return undefined;
  if (timeline === undefined)
    return inquire(
      'the database admits no session of cfha, so the stream is unknown: free a connection, or check its log',
    );
  const note = 'The log of the standby shows why it does not stream';
  if (server === 'standby') return { remedy: { ...runHere('rejoin', facts), ifLasting: true }, note };
  const isOtherBehind = answersAsStandby(other) && other.timeline < timeline;
  if (!isOtherBehind && !isOnFormerTimeline(facts))
    return inquire('find out why the standby does not stream: check its log');
  // That is no proof of a divergence, because the report of a timeline can be outdated.
  const remedy = isOtherBehind ? runThere('rejoin', facts) : runHere('rejoin', facts);
  return {
    remedy: { ...remedy, ifLasting: true },
    note: `${remedy.host} reports a former timeline; it needs no rejoin if its WAL position still advances`,
    isTentative: true,
  };
}
