// `cfha rejoin`: makes this site a standby of the other site again.
import { gatherDivergenceEvidence, readLocalHistory } from '../../agent/look/divergence.ts';
import { readOwnItems } from '../../lib/changes/own-node.ts';
import { timeOfDayMs, waitUntil } from '../../lib/host/clock.ts';
import { listLossItems } from '../../lib/loss/item.ts';
import { describeDiscardedWal, isSettled } from '../../lib/loss/rules.ts';
import type { SiteEvent } from '../../lib/pair/site-history.ts';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import type { TimelineHistory } from '../../lib/postgres/wal/timeline-history.ts';
import {
  describeSiteServers,
  expectRejoinNeedsNoConsent,
  rejoinServer,
  type RejoinRequest,
} from '../repair/server-rejoin.ts';
import { findRepair } from '../rules/serving/repair.ts';
import { lookAtSiteForCommand } from '../site/site-facts.ts';
import { recordSiteEvent } from '../status/history.ts';
import { isStreaming, saveStreamedEpoch } from './data-replacement.ts';
import { listNonStreamingNodes, rejoinRegion, expectAllNodesPresent } from '../region/rejoin.ts';
import type { Facts } from '../rules/facts.ts';
import { planRejoin, type RejoinPlan } from '../rules/role-change.ts';
import { getOtherSiteSpec, type Site } from '../config/site.ts';
import type { NoSteps, Plan } from '../../lib/command/plan.ts';
import { describeRejoinLoss, formatNoSteps } from '../role-plans.ts';
import { formatErrorMessage } from '../../lib/host/system-error.ts';
import { readRegionView } from '../region/cluster.ts';

type RejoinWay = Exclude<RejoinPlan, { refused: string }>;

async function decideRejoin(site: Site, clone: boolean): Promise<NoSteps | (RejoinWay & { readonly facts: Facts })> {
  const facts = await lookAtSiteForCommand(site);
  const decision = planRejoin(facts, { clone });
  if ('refused' in decision) return decision;
  if (decision.way === 'nothing') return { nothing: 'This site streams from the other site already' };
  if (!clone && (await areAllNodesStreaming(site, facts)))
    return { nothing: 'All nodes stream from the other site already' };
  const refused = facts.region === undefined ? await findRefusedReplication(site) : undefined;
  return refused === undefined ? { ...decision, facts } : { refused };
}

async function queryOtherHistory(site: Site): Promise<TimelineHistory> {
  const { withPrimary, queryHistory } = describeSiteServers(site);
  const primary = await withPrimary(queryHistory);
  if ('silent' in primary) throw new OperationalError(primary.silent);
  return primary.answers;
}

/** No way of a rejoin mends a login, so the server is not even stopped. */
function findRefusedReplication(site: Site): Promise<string | undefined> {
  return queryOtherHistory(site).then(
    () => undefined,
    (error: unknown) =>
      `${site.spec.database.replication_user} cannot log in to ${getOtherSiteSpec(site).host} for replication (${formatErrorMessage(error)}): correct that first`,
  );
}

export async function planSiteRejoin(site: Site, clone: boolean): Promise<Plan> {
  const decision = await decideRejoin(site, clone);
  if (!('way' in decision)) return decision;
  const { region, hosts, startsAs } = decision.facts;
  if (region !== undefined) expectAllNodesPresent(await readRegionView(site));
  const here = `${region === undefined ? '' : 'each node of '}${hosts[site.site]}`;
  const there = getOtherSiteSpec(site).host;
  const cloning = `preserve any WAL that only ${here} has, and replace the data by a base backup of ${there}`;
  const plan = [
    `keep clients from ${here}, and stop its database for a rejoin`,
    decision.way === 'clone'
      ? cloning
      : `if the data have diverged, preserve the discarded WAL and rewind the data; if they cannot follow, replace them by a base backup of ${there}`,
    `start ${here} as a standby of ${there}`,
  ];
  const loss = startsAs === 'nothing' ? undefined : await measureRejoinLoss(site);
  return loss === undefined ? { plan } : { plan, warnings: [loss], loses: true };
}

/** A failed measurement refuses nothing, because a rejoin is also the remedy for damaged data. */
async function measureRejoinLoss(site: Site): Promise<string | undefined> {
  try {
    const { lineage } = await readLocalHistory(describeSiteServers(site));
    return describeRejoinLoss(lineage, await queryOtherHistory(site));
  } catch (error) {
    return `Changes that only this site has are lost. The size of that WAL is unknown: ${formatErrorMessage(error)}`;
  }
}

/** `clone`: take a base backup instead of rewinding. Returns 0: done; 1: failed; 2: refused. */
export async function rejoinSite(site: Site, request: RejoinRequest): Promise<0 | 1 | 2> {
  const { clone } = request;
  const decision = await decideRejoin(site, clone);
  if ('way' in decision) {
    const beganMs = timeOfDayMs();
    const code = await (decision.facts.region === undefined
      ? rejoinServer(site, { ...request, clone: decision.way === 'clone' })
      : rejoinAllNodes(site, clone));
    if (code === 0)
      recordSiteEvent(site, { kind: 'rejoin', cause: 'the site did not follow the primary', loss: findLoss(beganMs) });
    return code;
  }
  site.log(formatNoSteps(decision));
  return 'refused' in decision ? 2 : 0;
}

function findLoss(sinceMs: number): SiteEvent['loss'] {
  const last = listLossItems(readOwnItems()).at(-1);
  if (last === undefined || last.discarded.savedMs < sinceMs || isSettled(last)) return undefined;
  return { says: `discarded ${describeDiscardedWal(last.discarded)}` };
}

/** The rejoin that the watch has started. An administrator may have been faster, or have paused the site. */
export async function rejoinSiteIfDue(site: Site): Promise<0 | 1 | 2> {
  const facts = await lookAtSiteForCommand(site);
  if (findRepair(facts) !== 'rejoin') return 0;
  // This first comparison spares a running standby the stop. An interrupted rewind has passed it, and has left data
  // that cannot be compared.
  if (facts.isRewindInterrupted !== true)
    expectRejoinNeedsNoConsent(await gatherDivergenceEvidence(describeSiteServers(site)));
  return rejoinSite(site, { clone: false, isUnattended: true });
}

async function areAllNodesStreaming(site: Site, { other, region, streams }: Facts): Promise<boolean> {
  const position = other.answers ? other.position : undefined;
  return region?.role === 'following' && streams && (await listNonStreamingNodes(site, position)).length === 0;
}

async function rejoinAllNodes(site: Site, clone: boolean): Promise<0 | 1> {
  await rejoinRegion(site, clone);
  // A new WAL receiver first requests the rest of the former timeline.
  if (!(await waitUntil(() => isStreaming(site), 60))) {
    site.log(['ERROR', 'This node does not stream on the primary’s timeline after 60 s: run cfha status']);
    return 1;
  }
  await saveStreamedEpoch(site);
  site.log(['INFO', 'All nodes stream from the other site']);
  return 0;
}
