// The conditions of the roles about this host's server. Pure.
import { act, actIfLasting } from '../../../../status/judge/finding.ts';
import { findOtherSite, type SiteName } from '../../../config/site-name.ts';
import { answersAsStandby, getOtherHostName, getOwnHostName, type Facts } from '../../../rules/facts.ts';
import { startsThroughCheck } from '../../../rules/host-files.ts';
import { standstillSeconds } from '../../../rules/recovery-wait.ts';
import { findRepair } from '../../../rules/serving/repair.ts';
import { describeLaterEpoch, isStrandedPrimary } from '../../../rules/serving/stranded.ts';
import { nameOtherCommands } from '../../../rules/advised-commands.ts';
import { holdsUnusedEpoch, isOtherSiteRogue, isRogue } from '../../../rules/step-down.ts';
import type { RoleAdvice } from '../site-view.ts';
import {
  type Symptoms,
  waitFor,
  inquire,
  runHere,
  runThere,
  quoteUnit,
  describeCost,
  holdsOtherSiteLease,
  hasLostEpoch,
  describeUnusedEpoch,
  adviseFailover,
} from './advice.ts';

/** Waits for what the watch does by itself, until an attempt has failed. */
export function findAutomaticRepair(facts: Facts, seen: Symptoms): RoleAdvice | undefined {
  const { work } = seen;
  if (work === undefined) return undefined;
  const here = getOwnHostName(facts);
  if (work.isRejoining) return { remedy: waitFor(`the automatic rejoin of ${here}`) };
  const repair = findRepair(facts);
  if (repair === undefined) return undefined;
  if (work.attempt?.repair !== repair || work.attempt.count < 2)
    return { remedy: waitFor(`the automatic ${repair} of ${here}`) };
  if (repair === 'restart')
    return {
      remedy: act(`PostgreSQL fails again and again: repair what journalctl -u ${quoteUnit(seen)} names`, here),
    };
  return {
    remedy: runHere('rejoin', facts),
    note: 'journalctl -u cfha-global-rejoin shows why the automatic rejoin has failed',
  };
}

export function findRecovery(_: Facts, { recovery }: Symptoms): RoleAdvice | undefined {
  if (recovery === undefined) return undefined;
  if (recovery.advances) return { remedy: waitFor(`the recovery (${recovery.says})`, standstillSeconds) };
  return inquire(`find out why the recovery has not advanced in the last second: ${recovery.says}`);
}

export function findStrandedPrimary(facts: Facts): RoleAdvice | undefined {
  if (!isStrandedPrimary(facts)) return undefined;
  const cause = isRogue(facts) ? `${getOwnHostName(facts)} was promoted outside cfha` : describeLaterEpoch(facts);
  if (!holdsOtherSiteLease(facts)) return adviseFailover(facts, cause);
  return inquire(`repair the link to ${getOtherHostName(facts)}, which holds the lease: ${cause}`);
}

export function findUnansweringServer(facts: Facts, seen: Symptoms): RoleAdvice | undefined {
  const { server, region, reports, startsAs } = facts;
  const node = getOwnHostName(facts);
  if (server === 'starting') {
    const step = 'the start or stop of PostgreSQL';
    const action = `journalctl -u ${quoteUnit(seen)}`;
    return { remedy: { kind: 'act if stalled', step, limit: standstillSeconds, action, node } };
  }
  if (server !== 'hung') return undefined;
  // Without witnesses, a former primary could admit clients again.
  const mayRestart = region === undefined && (reports !== undefined || startsAs === 'standby');
  if (mayRestart) return { remedy: actIfLasting(`systemctl restart ${quoteUnit(seen)}`, node) };
  return inquire('the database runs, but does not answer: check its log');
}

function selectStartCommand({ reports }: Facts, site: SiteName, seen: Symptoms): string {
  if (startsThroughCheck(site, reports !== undefined)) return 'cfha sites check-start';
  return `systemctl start ${quoteUnit(seen)}`;
}

export function findStoppedServer(facts: Facts, seen: Symptoms): RoleAdvice | undefined {
  const { server, other, hosts, site, startsAs } = facts;
  if (server !== 'stopped') return undefined;
  const there = getOtherHostName(facts);
  const start = act(selectStartCommand(facts, site, seen), hosts[site]);
  if (answersAsStandby(other)) {
    if (startsAs === 'nothing' || hasLostEpoch(facts))
      return {
        remedy: runThere('failover', facts),
        note: `${there} is a standby, and ${hosts[site]} cannot be the primary`,
      };
    // As after an interrupted switchover. A start loses nothing. Unlike a failover, it also works if the witnesses
    // disagree about which site was the primary last.
    return {
      remedy: start,
      note: `If it cannot start, run ${nameOtherCommands(facts).failover} on ${there}, ${describeCost(hosts[site])}`,
    };
  }
  if (isOtherSiteRogue(facts))
    return {
      remedy: start,
      note: `The witnesses name ${hosts[site]} as the primary, and ${there} was promoted outside cfha, so it must rejoin afterwards`,
    };
  if (other.answers) return { remedy: runHere('rejoin', facts) };
  if (holdsOtherSiteLease(facts)) return inquire(`repair the link to ${there}, which holds the lease`);
  return adviseWithoutServers(facts, seen);
}

/** If neither site answers, only witnesses can show which site was the primary last. */
function adviseWithoutServers(facts: Facts, seen: Symptoms): RoleAdvice {
  const { hosts, site, reports, startsAs, isRewindInterrupted, isOtherRegion } = facts;
  const here = hosts[site];
  const there = getOtherHostName(facts);
  if (startsAs === 'nothing' || isRewindInterrupted === true)
    return inquire(`bring ${there} back: ${here} has no usable data`);
  const start = selectStartCommand(facts, site, seen);
  const startThere = isOtherRegion === true ? 'cfha status' : selectStartCommand(facts, findOtherSite(site), seen);
  if (reports === undefined)
    return inquire(
      `start the database of the site that was the primary last (${here}: ${start}; ${there}: ${startThere})`,
    );
  if (!hasLostEpoch(facts)) return { remedy: act(start, here), note: 'The witnesses report no later primary' };
  const last = `start the database on ${there}, which was the primary last (${there}: ${startThere})`;
  // A host that runs reports by itself whether its server can start.
  if (reports.other !== undefined) return inquire(`${last}. If it is lost, start the standby (${here}: ${start})`);
  return { remedy: act(start, here), note: `Unless ${there} is lost, also ${last}` };
}

export function findIllegitimatePrimary(facts: Facts): RoleAdvice | undefined {
  const here = facts.hosts[facts.site];
  const there = getOtherHostName(facts);
  const explain = (rogue: string, rightful: string): string =>
    `${rogue} was promoted outside cfha, and the witnesses name ${rightful} as the primary`;
  if (isRogue(facts)) return { remedy: runHere('rejoin', facts), note: explain(here, there) };
  if (isOtherSiteRogue(facts)) return { remedy: runThere('rejoin', facts), note: explain(there, here) };
  if (holdsUnusedEpoch(facts)) return { remedy: runHere('switchover', facts), note: describeUnusedEpoch(here, there) };
  return undefined;
}
