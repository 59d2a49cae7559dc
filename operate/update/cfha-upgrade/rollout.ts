// cfha upgrade-cfha: installs this cfha executable on one node after the other. After each node, the command checks for
// some seconds that the region or the pair stays healthy.
import { findUnreachedGoals, type Goal } from '../../../bootstrap/engine/goal.ts';
import { describeRegion } from '../../../region/file/schema.ts';
import { quoted } from '../../../lib/host/processes/shell.ts';
import { reachGoals, type GoalLoopOutcome, type SideEffects } from '../../../bootstrap/engine/goal-loop.ts';
import { printPlan, reportUnfinished } from '../../../bootstrap/engine/output/run-result.ts';
import { recordComparisons } from '../../../bootstrap/fencing/comparison.ts';
import type { Facts } from '../../../bootstrap/look/facts.ts';
import { isNote, isPreflightWarningCode, type Message } from '../../../region/messages.ts';
import { classifyFindings, reportFailedPreflight } from '../../../bootstrap/preflight/classified-findings.ts';
import { lockIdleNodes } from '../../../bootstrap/engine/procedure-guard.ts';
import type { BootstrapRunContext, ExitCode } from '../../../bootstrap/request.ts';

/** What differs between a region and a pair. `first`: the facts before the upgrade. */
export type Rollout<F> = Readonly<{
  sideEffects: SideEffects<F>;
  subject: 'region' | 'pair';
  /** For how long no obstacle may appear after each host. */
  seconds: number;
  orderHosts: (first: F) => readonly string[];
  listHostGoals: (host: string, first: F) => readonly Goal<F>[];
  listObstacles: (facts: F, first: F) => readonly string[];
}>;

type Upgrade<F> = Rollout<F> &
  Readonly<{
    hostNames: readonly string[];
    collectFindings: (facts: F) => Promise<readonly Message[]>;
    /** The goals of bootstrap, of which an upgrade only reports the unreached ones. */
    listAllGoals: () => readonly Goal<F>[];
  }>;

/**
 * Runs the preflight of an upgrade, then prints the plan or upgrades the nodes. `surveyed`: the findings about the
 * hosts.
 */
export async function performUpgrade<F extends Facts>(
  run: BootstrapRunContext,
  surveyed: readonly Message[],
  upgrade: Upgrade<F>,
): Promise<ExitCode> {
  const { request, hosts } = run;
  // Only errors count here, because the warnings and notes about hosts are meant for building a new region.
  const errors = surveyed.filter((message) => !isNote(message) && !isPreflightWarningCode(message.code));
  if (errors.length > 0) return reportFailedPreflight(run, classifyFindings(errors, []));
  if (request.mode === 'plan') return checkAndUpgrade(run, upgrade);
  const lock = await lockIdleNodes(hosts, request, upgrade.hostNames);
  if ('code' in lock) return reportFailedPreflight(run, classifyFindings([lock], []));
  return checkAndUpgrade(run, upgrade).finally(lock.release);
}

async function checkAndUpgrade<F extends Facts>(run: BootstrapRunContext, upgrade: Upgrade<F>): Promise<ExitCode> {
  const { request, context, log } = run;
  const seen = await upgrade.sideEffects.collectFacts();
  if ('lost' in seen) return reportFailedPreflight(run, classifyFindings([seen.lost], []));
  const { facts } = seen;
  const accepted = [...request.acceptedCodes, ...context.spec.accept];
  const findings = classifyFindings(await upgrade.collectFindings(facts), accepted);
  if (findings.blocking.length > 0) return reportFailedPreflight(run, findings);
  request.printer.notes(findings);
  const goals = upgrade.orderHosts(facts).flatMap((host) => upgrade.listHostGoals(host, facts));
  return request.perform({
    summary: `upgrade cfha in ${describeRegion(context.spec)}`,
    printPlan: () => printPlan(run, facts, goals),
    run: async () => {
      if (findUnreachedGoals(goals, facts).length === 0) return finishUpgrade(run, upgrade, { facts, executed: 0 });
      log.write('begin', { region: context.spec.region, file: request.file.name, accepted, upgrade: true });
      const observations = upgrade.orderHosts(facts).map(nameObservation);
      request.printer.expect([...findUnreachedGoals(goals, facts).map(({ goal }) => goal.id), ...observations]);
      const outcome = await upgradeHosts(upgrade, facts);
      log.write('end', { outcome: outcome.ended });
      return outcome.ended === 'done'
        ? finishUpgrade(run, upgrade, outcome)
        : reportUnfinished(request, context.spec, outcome);
    },
  });
}

const nameObservation = (node: string): string => `${node}/observed`;

/**
 * Upgrades one node after the other, and stops at the first problem. After each node, the function checks for some
 * seconds that the region stays healthy. The check also runs for a node that is up to date, because an interrupted run
 * may have upgraded that node a moment ago.
 */
export async function upgradeHosts<F>(rollout: Rollout<F>, first: F): Promise<GoalLoopOutcome<F>> {
  const { sideEffects, subject, seconds } = rollout;
  let facts = first;
  let executed = 0;
  for (const node of rollout.orderHosts(first)) {
    const goals = rollout.listHostGoals(node, first);
    const of = goals.length + 1;
    const report: SideEffects['report'] = (progress, ...rest) => sideEffects.report({ ...progress, of }, ...rest);
    const reached = await reachGoals(goals, facts, { ...sideEffects, report });
    if (reached.ended !== 'done') return reached;
    const goal = { id: nameObservation(node), title: `${node}: the ${subject} stays healthy for ${seconds} s` };
    report({ goal, n: of, of }, 'started', []);
    const observed = await observeHealth(rollout, node, first);
    if ('ended' in observed) return observed;
    report({ goal, n: of, of }, 'reached', []);
    ({ facts } = observed);
    executed += reached.executed;
  }
  return { ended: 'done', facts, executed, waiting: [] };
}

async function observeHealth<F>(
  { sideEffects, seconds, listObstacles }: Rollout<F>,
  host: string,
  first: F,
): Promise<{ facts: F } | Exclude<GoalLoopOutcome, { ended: 'done' }>> {
  const deadline = sideEffects.seconds() + seconds;
  for (;;) {
    if (sideEffects.shouldStop()) return { ended: 'interrupted', before: `the end of the check of ${host}` };
    const isLastPoll = sideEffects.seconds() >= deadline;
    const seen = await sideEffects.collectFacts();
    if ('lost' in seen) return { ended: 'failed', report: seen.lost };
    const because = listObstacles(seen.facts, first).join('; ');
    if (because !== '') return { ended: 'failed', report: { code: 'UPGRADE_STOPPED', host, because } };
    if (isLastPoll) return seen;
    await sideEffects.wait(2, `${host} must keep working with the new executable`);
  }
}

async function finishUpgrade<F extends Facts>(
  run: BootstrapRunContext,
  upgrade: Upgrade<F>,
  result: { facts: F; executed: number },
): Promise<ExitCode> {
  await recordComparisons(run);
  return reportUpgrade(run, upgrade, result);
}

function reportUpgrade<F extends Facts>(
  { request, context }: BootstrapRunContext,
  { listAllGoals }: Upgrade<F>,
  { facts, executed }: { facts: F; executed: number },
): ExitCode {
  const unreached = findUnreachedGoals(listAllGoals(), facts).map(({ goal }) => goal.id);
  const result =
    executed === 0 ? 'all nodes have this cfha already; nothing was executed' : 'all nodes have this cfha now';
  const next =
    unreached.length === 0
      ? ''
      : `. Other goals are not reached (${unreached.join(', ')}): run cfha apply ${quoted(request.file.name)} --plan`;
  request.printer.end('done', `${describeRegion(context.spec)}: ${result}${next}`, { executed, unreached });
  return 0;
}
