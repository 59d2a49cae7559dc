// The advice that only a pair with a region needs.
import { act } from '../../../status/judge/finding.ts';
import { findOtherSite } from '../../config/site-name.ts';
import { findRenewedEpoch, hasEnoughWitnessAnswers, isHolderByMajority } from '../../lease/majority.ts';
import type { VoterReports } from '../../lease/voter.ts';
import { answersAsPrimary, answersAsStandby, type Facts } from '../facts.ts';
import { warnOfRejoin } from '../loss/rejoin-warning.ts';
import { isBehindRegionFailover, isPeerAcceptingClients, isStandbyWithinRegion, needsNewEpoch } from '../region.ts';
import { adviseRejoin, getOwnHostName, type ActionHint } from './hint.ts';

export function listRegionHints(facts: Facts): readonly ActionHint[] {
  const node = getOwnHostName(facts);
  const cause = 'the voters no longer let this primary accept clients, and the other site has no primary';
  return [
    [needsNewEpoch(facts), `cfha sites failover on ${node}: ${cause}`, act('cfha sites failover', node)],
    ...listOwnRegionHints(facts),
    ...listOtherRegionHints(facts),
  ];
}

const isOtherSiteVotedPrimary = ({ other, site }: Facts, reports: VoterReports): boolean =>
  answersAsPrimary(other) && isHolderByMajority(reports, findOtherSite(site));

function listOwnRegionHints(facts: Facts): readonly ActionHint[] {
  const { region, reports, server, site, hosts } = facts;
  if (region === undefined || reports === undefined) return [];
  const { node, role, disabledClone } = region;
  const isFollowing = role === 'following' && disabledClone === undefined;
  return [
    [
      isOtherSiteVotedPrimary(facts, reports) && !isFollowing && server !== 'primary',
      warnOfRejoin(`cfha sites rejoin on ${node}`),
      adviseRejoin(node),
    ],
    [
      disabledClone !== undefined,
      `start the region here, which is disabled: pcs resource enable ${disabledClone}`,
      act(`pcs resource enable ${disabledClone}`, node),
    ],
    [server === 'stopped', `cfha status shows why PostgreSQL does not run on ${node}`],
    [isPeerAcceptingClients(facts), selectActionForRegionStandby(facts, reports)],
    [
      region.isPaused === true && role === 'following',
      'cfha resume: a paused region does not take over',
      act('cfha resume', node),
    ],
    [
      isStandbyWithinRegion(facts),
      `no node of ${hosts[site]} renews the lease: run cfha status, and cfha sites status on the primary`,
    ],
  ];
}

function selectActionForRegionStandby({ other }: Facts, reports: VoterReports): string {
  const isReady = other.answers && reports.own !== undefined && hasEnoughWitnessAnswers(reports);
  return isReady ? 'nothing' : 'the other site or a voter does not answer: run cfha sites status --both';
}

/** Whether the voters name the other site as the primary site, and that site has renewed its lease since that vote. */
const hasOtherSiteRenewedLease = (site: Facts['site'], reports: VoterReports): boolean =>
  isHolderByMajority(reports, findOtherSite(site)) && findRenewedEpoch(reports, findOtherSite(site)) > 0;

function listOtherRegionHints(facts: Facts): readonly ActionHint[] {
  const { isOtherRegion, reports, server, other, site, hosts } = facts;
  if (isOtherRegion !== true || reports === undefined || server !== 'standby') return [];
  const there = hosts[findOtherSite(site)];
  return [
    [
      isBehindRegionFailover(facts),
      warnOfRejoin(
        `cfha sites rejoin on ${hosts[site]}, unless streaming resumes soon: another node of ${there} is the primary now, and this site does not follow that node`,
      ),
    ],
    [
      answersAsStandby(other) && hasOtherSiteRenewedLease(site, reports),
      `wait for the failover within ${there}, and run cfha status there. If it has a primary that this host cannot reach, run cfha switchover there; if no promotion is possible, run cfha sites failover here, which gives up the commits that only ${there} has`,
    ],
  ];
}
