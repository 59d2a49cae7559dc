// cfha upgrade: installs this cfha executable on one node after the other. After each node, the command checks for some seconds that the
// region stays healthy.
import { quoted } from '../../lib/host/processes/shell.ts';
import { reachGoals, type GoalLoopOutcome, type SideEffects } from '../../bootstrap/apply/goal-loop.ts';
import { findUnreachedGoals, printOffers, printPlan, reportUnfinished } from '../../bootstrap/apply/run-result.ts';
import type { ExitCode } from '../../bootstrap/exit-code.ts';
import type { RegionContext } from '../../bootstrap/context.ts';
import type { Facts } from '../../bootstrap/look/facts.ts';
import { checkInstalledExecutables, tryNewExecutable } from '../../bootstrap/look/installed-executable.ts';
import { isNote, isPreflightWarningCode, type Message } from '../../bootstrap/messages/messages.ts';
import { listNodeNames } from '../../bootstrap/plan/goals/nodes.ts';
import { listGoals } from '../../bootstrap/plan/plan.ts';
import { classifyFindings, reportFailedPreflight } from '../../bootstrap/preflight/classified-findings.ts';
import { listHandBuiltClusterFindings, listWrongAgentFindings } from '../../bootstrap/preflight/findings/cluster.ts';
import { lockIdleNodes } from '../../bootstrap/procedure/guard.ts';
import type { BootstrapRunContext } from '../../bootstrap/request.ts';
import { listNodesWithPrimaryLast, listUpgradeGoals, listUpgradeObstacles } from './goals.ts';
import { separateOffers } from '../../bootstrap/defaults/offers.ts';

/** Runs the preflight of an upgrade, then prints the plan or upgrades the nodes. `surveyed`: the findings about the hosts. */
export async function upgradeRegion(run: BootstrapRunContext, surveyed: readonly Message[]): Promise<ExitCode> {
  const { request, context, hosts } = run;
  // Only errors count here, because the warnings and notes about hosts are meant for building a new region.
  const errors = surveyed.filter((message) => !isNote(message) && !isPreflightWarningCode(message.code));
  if (errors.length > 0) return reportFailedPreflight(run, classifyFindings(errors, []));
  if (request.mode === 'plan') return checkAndUpgrade(run);
  const lock = await lockIdleNodes(hosts, request, listNodeNames(context));
  if ('code' in lock) return reportFailedPreflight(run, classifyFindings([lock], []));
  return checkAndUpgrade(run).finally(lock.release);
}

async function checkAndUpgrade(run: BootstrapRunContext): Promise<ExitCode> {
  const { request, context, sideEffects, log } = run;
  const seen = await sideEffects.collectFacts();
  if ('lost' in seen) return reportFailedPreflight(run, classifyFindings([seen.lost], []));
  const { facts } = seen;
  const accepted = [...request.acceptedCodes, ...context.spec.accept];
  const findings = classifyFindings(await collectUpgradeFindings(run, facts), accepted);
  if (findings.blocking.length > 0) return reportFailedPreflight(run, findings);
  request.printer.notes(findings);
  const goals = listNodesWithPrimaryLast(context, facts).flatMap((node) => listUpgradeGoals(context, node));
  return request.perform({
    summary: `upgrade cfha in region ${context.spec.region}`,
    printPlan: () => printPlan(run, facts, goals),
    run: async () => {
      if (findUnreachedGoals(goals, facts).length === 0) return reportUpgrade(run, { facts, executed: 0 });
      log.write('begin', { region: context.spec.region, file: request.file.name, accepted, upgrade: true });
      const outcome = await upgradeNodes(context, facts, sideEffects);
      log.write('end', { outcome: outcome.ended });
      return outcome.ended === 'done' ? reportUpgrade(run, outcome) : reportUnfinished(request, context.spec, outcome);
    },
  });
}

async function collectUpgradeFindings({ context, hosts }: BootstrapRunContext, facts: Facts): Promise<Message[]> {
  const foreign = [...listHandBuiltClusterFindings(context, facts), ...listWrongAgentFindings(context, facts)];
  if (foreign.length > 0) return foreign;
  const versions = await checkInstalledExecutables(context, hosts, facts);
  // The remaining checks are skipped if the new executable cannot read the attributes and files that the installed cfha has written.
  if (versions.some(({ code }) => code === 'STATE_FORMAT_NEWER')) return versions;
  const because = listUpgradeObstacles(context, facts).join('; ');
  if (because !== '') return [...versions, { code: 'UPGRADE_UNHEALTHY', because }];
  return [...versions, ...(await tryNewExecutable(context, hosts, facts))];
}

/**
 * Upgrades one node after the other, the primary last, and stops at the first problem. After each node, the function checks for some
 * seconds that the region stays healthy. The check also runs for a node that is up to date, because an interrupted run may have upgraded
 * that node a moment ago.
 */
export async function upgradeNodes(
  context: RegionContext,
  first: Facts,
  sideEffects: SideEffects,
): Promise<GoalLoopOutcome> {
  let facts = first;
  let executed = 0;
  for (const node of listNodesWithPrimaryLast(context, first)) {
    const goals = listUpgradeGoals(context, node);
    const of = goals.length + 1;
    const report: SideEffects['report'] = (progress, ...rest) => sideEffects.report({ ...progress, of }, ...rest);
    const reached = await reachGoals(goals, facts, { ...sideEffects, report });
    if (reached.ended !== 'done') return reached;
    const seconds = calculateObservationSeconds(context);
    const goal = { id: `${node}/observed`, title: `${node}: the region stays healthy for ${seconds} s` };
    report({ goal, n: of, of }, 'started', []);
    const observed = await observeRegion(context, { host: node, first }, sideEffects);
    if ('ended' in observed) return observed;
    report({ goal, n: of, of }, 'reached', []);
    ({ facts } = observed);
    executed += reached.executed;
  }
  return { ended: 'done', facts, executed, waiting: [] };
}

/**
 * Returns how many seconds the region is observed after a node's upgrade. Within this time Pacemaker runs a monitor with the new agent, and
 * records the result.
 */
function calculateObservationSeconds({ spec }: RegionContext): number {
  return Math.max(spec.agent.intervals.primary, spec.agent.intervals.standby) + 6;
}

async function observeRegion(
  context: RegionContext,
  { host, first }: { readonly host: string; readonly first: Facts },
  sideEffects: SideEffects,
): Promise<{ facts: Facts } | Exclude<GoalLoopOutcome, { ended: 'done' }>> {
  const deadline = sideEffects.seconds() + calculateObservationSeconds(context);
  for (;;) {
    if (sideEffects.shouldStop()) return { ended: 'interrupted', before: `the end of the check of ${host}` };
    const isLastPoll = sideEffects.seconds() >= deadline;
    const seen = await sideEffects.collectFacts();
    if ('lost' in seen) return { ended: 'failed', report: seen.lost };
    const because = listUpgradeObstacles(context, seen.facts, first).join('; ');
    if (because !== '') return { ended: 'failed', report: { code: 'UPGRADE_STOPPED', host, because } };
    if (isLastPoll) return seen;
    await sideEffects.wait(2, `the monitors of ${host} must succeed with the new executable`);
  }
}

function reportUpgrade(
  { request, context }: BootstrapRunContext,
  { facts, executed }: { facts: Facts; executed: number },
): ExitCode {
  const unreached = findUnreachedGoals(listGoals(context), facts).map(({ goal }) => goal.id);
  const { drift, offers } = separateOffers(context, listGoals(context), facts);
  printOffers(request, offers);
  const result =
    executed === 0 ? 'all nodes have this cfha already; nothing was executed' : 'all nodes have this cfha now';
  const next =
    drift.length === 0
      ? ''
      : `. Other goals are not reached (${drift.map(({ goal }) => goal.id).join(', ')}): run cfha bootstrap ${quoted(request.file.name)} --plan`;
  request.printer.end('done', `region ${context.spec.region}: ${result}${next}`, { executed, unreached });
  return 0;
}
