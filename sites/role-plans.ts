// What an administrator reads before a failover or a rejoin: the steps, and the WAL at stake. Pure.
import type { Plan, NoSteps } from '../lib/command/plan.ts';
import { formatLsn } from '../lib/postgres/wal/lsn.ts';
import { findSharedSpan, type TimelineHistory } from '../lib/postgres/wal/timeline-history.ts';
import { findOtherSite } from './config/site-name.ts';
import type { Facts, LogLine } from './rules/facts.ts';
import { findFailoverObstacle, type FailoverOptions } from './rules/role-change.ts';
import { describeLaterEpoch, isStrandedPrimary } from './rules/serving/stranded.ts';
import { isRogue } from './rules/step-down.ts';
import { describeLoss } from './rules/loss/bound.ts';
import { keepCommitsPage } from './rules/loss/rejoin-warning.ts';

/** The LSNs and the possible loss are no part of `identity`, because they move. */
export function describeFailover(facts: Facts, options: FailoverOptions): Plan & { readonly identity?: unknown } {
  const refused = findFailoverObstacle(facts, options);
  if (refused !== undefined) return { refused };
  const { hosts, site, other, timeline, reports } = facts;
  const here = hosts[site];
  const there = hosts[findOtherSite(site)];
  const accepted = findFailoverObstacle(facts, { ...options, acceptLoss: false });
  const warnings = [...describeLostChanges(facts, options)];
  if (accepted !== undefined) warnings.push(`--accept-loss overrides this refusal: ${accepted}`);
  if (options.isConfirmedOff === true)
    warnings.push(
      `You confirm that ${there} is switched off, and stays off until this command ends. A paused or unreachable host is not off.`,
    );
  else if (reports === undefined)
    warnings.push(`First make sure that ${there} is off. If it still runs, both sites will be primaries.`);
  const plan = [
    `make ${here} the primary instead of ${there}`,
    ...(facts.server === 'stopped' ? [`start PostgreSQL on ${here}`] : []),
    `open the port of ${here} to clients`,
  ];
  return { plan, warnings, identity: [accepted !== undefined, other.answers, timeline] };
}

function describeLostChanges(facts: Facts, { received }: FailoverOptions): readonly string[] {
  const { hosts, site, server, other, timeline } = facts;
  const there = hosts[findOtherSite(site)];
  return [
    ...(server === 'stopped' ? [] : [describeWalEnd(hosts[site], received, timeline)]),
    other.answers ? describeWalEnd(there, other.position, other.timeline) : `${there} does not answer.`,
    `Changes that only ${there} has are lost.`,
    ...(other.answers ? [] : describeUnseenCommits(facts)),
  ];
}

function describeUnseenCommits(facts: Facts): readonly string[] {
  if (facts.server === 'standby') return [`The promotion may lose ${describeLoss(facts.loss)}.`];
  return isStrandedPrimary(facts) && !isRogue(facts)
    ? [`${describeLaterEpoch(facts)}. All its commits since then are lost.`]
    : [];
}

function describeWalEnd(host: string, end: bigint | undefined, timeline: number | undefined): string {
  return `The WAL of ${host} ends at ${end === undefined ? 'an unknown LSN' : formatLsn(end)}, on timeline ${timeline ?? '?'}.`;
}

/** Returns undefined if, by timelines and LSNs, the primary has all WAL of this host. */
export function describeRejoinLoss(local: TimelineHistory, primary: TimelineHistory): string | undefined {
  const shared = findSharedSpan(local, primary);
  if (shared === undefined)
    return 'The database of this host is unrelated to that of the primary: all its data are lost.';
  return shared.to < local.end
    ? `${local.end - shared.to} bytes of WAL after ${formatLsn(shared.to)} are on this host, and not on the primary: their changes are lost. To keep them, see ${keepCommitsPage}`
    : undefined;
}

export function formatNoSteps(plan: NoSteps): LogLine {
  return 'refused' in plan ? ['ERROR', plan.refused] : ['INFO', `${plan.nothing}: nothing to do`];
}
