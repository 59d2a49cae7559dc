// Prints the result of cfha bootstrap: the planned commands, the differences from the region file (drift), or how the
// run ended. Returns the exit code.
import type { Hosts } from '../../../lib/host/hosts.ts';
import { redactSecrets } from '../../../lib/host/log.ts';
import { formatUrlHost } from '../../../lib/host/network/address.ts';
import { quoted } from '../../../lib/host/processes/shell.ts';
import { isWatchdogFencingEnabled } from '../../../lib/pacemaker/cib/values.ts';
import { listFenceDevices } from '../../../region/inventory/fence-devices.ts';
import { findPrimary } from '../../cluster/health-goals.ts';
import { listSecrets, type RegionContext } from '../../context.ts';
import { findClusterFacts, type Facts } from '../../look/facts.ts';
import { listCibDiffCommands } from '../../cluster/cib/goals.ts';
import { findUnreachedGoals, type Goal } from '../goal.ts';
import { getClientAddress } from '../../../region/inventory/virtual-ips.ts';
import { describeRegion, type RegionSpec } from '../../../region/file/schema.ts';
import { withReaderTests, type GoalLoopOutcome } from '../goal-loop.ts';
import type { PlannedGoal } from './plan-text.ts';
import { isNewRegion } from './overview.ts';
import type { Message } from '../../../region/messages.ts';
import type { BootstrapRequest, BootstrapRunContext, ExitCode } from '../../request.ts';
import { readStatusObjection } from './final-status.ts';
import { moveSecretsToInput } from '../secret-parameters.ts';

/** Prints the commands that cfha bootstrap would run, and how the CIB would change. Changes nothing. */
export async function printPlan<F extends Facts>(
  { request, context, hosts }: BootstrapRunContext,
  facts: F,
  goals: readonly Goal<F>[],
): Promise<void> {
  const unreached = findUnreachedGoals(goals, facts);
  // `cfha adopt` prints no CIB difference, because pcs can compute the difference only with cfha's resource agent,
  // which is not installed yet. The plan lists the agent's parameters under the goal `adopt/agent`.
  const isComparable = findClusterFacts(facts) !== undefined && context.adoption === undefined;
  const pending = isComparable && unreached.some(({ goal }) => isCibGoal(goal));
  request.printer.plan(
    unreached.map((one) => ({
      ...one,
      effects: one.goal.effects?.(facts),
      commands: withReaderTests(one.goal.commands(facts)),
    })),
    pending ? await readCibDifference(context, hosts, facts) : undefined,
    { isNew: isNewRegion(context, facts) },
  );
  const subject = describeRegion(context.spec);
  request.printer.end(
    'plan',
    unreached.length === 0
      ? `${subject}: all goals are reached`
      : `${subject}: ${String(unreached.length)} of ${String(goals.length)} goals to reach; nothing was changed`,
    { goals: unreached.length },
  );
}

const isCibGoal = ({ id }: Pick<Goal, 'id'>): boolean => id === 'cluster/configured' || id === 'cluster/parameters';

/**
 * Prints the result of --check: the desired states (goals) that are not reached, and the problems that the preflight
 * has found. Returns exit code 3 if there is either, otherwise 0.
 */
export function printDrift(
  { request, context }: BootstrapRunContext,
  unreached: readonly Omit<PlannedGoal, 'commands'>[],
  findings: readonly Message[],
): ExitCode {
  if (findings.length > 0) request.printer.messages(`${request.file.name}: findings on the nodes`, findings);
  request.printer.drift(unreached);
  const drifted = unreached.length > 0 || findings.length > 0;
  const file = context.spec.pair === undefined ? 'region file' : 'sites file';
  const drift =
    unreached.length > 0
      ? `${String(unreached.length)} goals are not reached`
      : 'all goals are reached, but the findings above remain';
  const says = drifted ? drift : `no drift from the ${file}`;
  request.printer.end(drifted ? 'drift' : 'done', `${describeRegion(context.spec)}: ${says}; nothing was changed`, {
    goals: unreached.length,
    findings: findings.length,
  });
  return drifted ? 3 : 0;
}

async function readCibDifference(context: RegionContext, hosts: Hosts, facts: Facts): Promise<string> {
  let shown = '';
  for (const command of listCibDiffCommands(context, facts))
    shown = (await hosts.run(command.on, moveSecretsToInput(command.run))).stdout;
  return redactSecrets(shown, listSecrets(context));
}

/**
 * Prints whether the run succeeded, failed or was interrupted, and returns the exit code. `isBuild`: the region did not
 * run before.
 */
export async function reportOutcome(
  run: BootstrapRunContext,
  outcome: GoalLoopOutcome,
  isBuild = true,
): Promise<ExitCode> {
  const { request, context, log } = run;
  log.write('end', { outcome: outcome.ended });
  if (outcome.ended !== 'done') return reportUnfinished(request, context.spec, outcome);
  const node = findPrimary(context, outcome.facts) ?? context.layout.first.name;
  const hasChanged = outcome.executed > 0 || run.changedNodes === true;
  request.printer.activity('checking the status');
  const isJudged = hasChanged && context.adoption !== 'release';
  const objection = isJudged ? await readStatusObjection(run, node) : undefined;
  return reportSuccess(request, context, { ...outcome, objection, hasChanged, isBuild });
}

function describeSuccess({ hasChanged, objection }: Success, { adoption }: RegionContext): string {
  if (!hasChanged) return 'all goals were reached already; nothing was executed';
  return objection === undefined && adoption !== 'release' ? 'healthy' : 'configured';
}

/** `objection`: why `cfha status` does not call the region healthy. */
type Success = Extract<GoalLoopOutcome, { ended: 'done' }> &
  Readonly<{ objection: string | undefined; hasChanged: boolean; isBuild: boolean }>;

/** Prints why a run has failed or where it was interrupted, and returns its exit code. */
export function reportUnfinished(
  { printer }: BootstrapRequest,
  spec: RegionSpec,
  outcome: Exclude<GoalLoopOutcome, { ended: 'done' }>,
): ExitCode {
  if (outcome.ended === 'failed') {
    printer.messages(`${describeRegion(spec)}: the run failed`, [outcome.report]);
    return 1;
  }
  const says = `${describeRegion(spec)}: interrupted before ${outcome.before}. Run the same command again to continue.`;
  printer.end('interrupted', says, {});
  return 130;
}

function reportSuccess(request: BootstrapRequest, context: RegionContext, outcome: Success): ExitCode {
  const { spec } = context;
  const primary = findPrimary(context, outcome.facts) ?? '';
  const standbys = spec.nodes.map(({ name }) => name).filter((name) => name !== primary);
  const follow = describeFollowers(spec, primary);
  const where = `${spec.postgres.database.name} is at ${formatUrlHost(getClientAddress(spec))}:${String(spec.postgres.port)}`;
  const did = describeSuccess(outcome, context);
  const waiting = outcome.waiting.map(({ id }) => id);
  const waits =
    waiting.length === 0
      ? ''
      : `A change waits for a restart (${waiting.join(', ')}): repeat the command with --restart`;
  const sentences = [
    `region ${spec.region}: ${did}`,
    `${primary} is the primary, ${follow}; ${where}`,
    waits,
    outcome.objection,
  ];
  printHostLoss(request, context, outcome);
  request.printer.end('done', sentences.filter(Boolean).join('. '), {
    executed: outcome.executed,
    primary,
    standby: standbys[0] ?? '',
    waiting,
    survives_host_loss: survivesHostLoss(spec, outcome.facts),
  });
  if (waiting.length > 0) return 3;
  if (outcome.hasChanged) suggestVerification(request, context);
  return 0;
}

/** A delayed reader need not stream: it may replay from the archive, or wait. */
function describeFollowers({ nodes }: RegionSpec, primary: string): string {
  const others = nodes.filter(({ name }) => name !== primary);
  const standbys = others.filter(({ role }) => role !== 'reader').map(({ name }) => name);
  const readers = others
    .filter(({ role }) => role === 'reader')
    .map(({ name, replay_delay: delay }) => `${name} is a ${delay === undefined ? '' : 'delayed '}reader`);
  return [`${standbys.join(', ')} ${standbys.length === 1 ? 'streams' : 'stream'} from it`, ...readers].join(', ');
}

/** The advice to add a watchdog is given once, when the region is built. */
function printHostLoss({ printer }: BootstrapRequest, { spec, adoption }: RegionContext, outcome: Success): void {
  const isNews = outcome.isBuild || spec.fencing.watchdog !== undefined;
  if (adoption === undefined && outcome.hasChanged && isNews) printer.hint(describeHostLoss(spec, outcome.facts));
}

/**
 * Whether the region survives the loss of a host together with its fence devices, as when a hypervisor or a server's
 * power fails. `facts`: those at the end of a run, in which the watchdog level may still wait for --restart.
 */
function survivesHostLoss({ fencing }: RegionSpec, facts: Facts): boolean {
  const properties = findClusterFacts(facts)?.configuration.properties ?? {};
  return fencing.sbd !== undefined || (fencing.watchdog !== undefined && isWatchdogFencingEnabled(properties));
}

function describeHostLoss(spec: RegionSpec, facts: Facts): string {
  const start = `If a host is lost${listFenceDevices(spec).length > 0 ? ' together with its fence devices' : ''},`;
  if (survivesHostLoss(spec, facts)) return `${start} this region fails over by itself.`;
  const keys = spec.nodes.length > 2 || spec.quorum !== undefined ? 'fencing.watchdog' : 'quorum and fencing.watchdog';
  const remedy =
    spec.fencing.watchdog === undefined ? `add ${keys} to the region file` : 'run cfha apply with --restart';
  return `${start} this region waits until an administrator runs cfha confirm-off. To avoid that, ${remedy}.`;
}

/**
 * Prints the advice to run `cfha verify`. Prints nothing after `cfha adopt --release`, because cfha no longer manages
 * that cluster.
 */
function suggestVerification({ printer, file }: BootstrapRequest, { adoption }: RegionContext): void {
  if (adoption !== 'release')
    printer.hint(`Next, check that a failover would work: cfha verify ${quoted(file.name)} --static`);
}
