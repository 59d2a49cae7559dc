// Reads the state of the region (the cluster) from the CIB. Also performs a command that changes the region: prints the plan, asks the
// administrator, and takes the steps.
import { isDeepStrictEqual } from 'node:util';
import { monotonicMs, timeOfDayMs } from '../lib/host/clock.ts';
import { cleanLine } from '../lib/host/foreign-text.ts';
import { getRealUid } from '../lib/host/identity.ts';
import { OperationalError, type Exec, type Result } from '../lib/host/processes/exec.ts';
import type { Terminal } from '../lib/host/terminal.ts';
import { createSpawnExec } from '../lib/host/processes/spawn.ts';
import { queryCibArgv } from '../lib/pacemaker/cib/state.ts';
import {
  selectNextStep,
  type CommandStep,
  type CommandPlan,
  type CommandProgress,
  type RegionCommand,
} from './region-command.ts';
import { getAttribute, parseRegionView, type View } from '../lib/pacemaker/cib/region-view.ts';
import { readPoolers, type Poolers } from '../lib/postgres/client/pooler.ts';
import { isPromotionPlan } from './history/signs.ts';
import { watchReplayPosition } from './observation/replay-position.ts';
import { checkpointBeforePause, createPoolerPauseToggle } from './switchover/pooler-pause.ts';
import { warnAboutUnloggedTables } from './switchover/unlogged-query.ts';
import { watchRecoveryRecords } from '../meta/recovery-record.ts';
import { prepareShutdown } from './recovery/preparation.ts';
import { listRecoveries } from './recovery/steps.ts';
import { regionFileAdvice } from '../lib/region-variable.ts';

export type RegionCommandOptions = {
  readonly resource: string | undefined;
  readonly yes: boolean;
  readonly json: boolean;
  /** If true, the command ends after its plan. */
  readonly plan?: boolean;
  /** If false, a switchover does not pause the connection poolers. */
  readonly pause?: boolean | undefined;
};

/**
 * Exit code of a command that changes the region. 0: done, or nothing to do; 1: failed, or not finished in time; 2: refused, nothing was
 * changed; 130: interrupted.
 */
export type RegionCommandExitCode = 0 | 1 | 2 | 130;

/** Returns why `cibadmin` printed no CIB, and what to do. `uid`: the user who ran `cibadmin`. */
export function describeCibQueryFailure({ failure }: Pick<Result, 'failure'>, uid: number): string {
  if (failure === 'not found')
    return `Pacemaker is not installed on this host. Run cfha on a node of the region, as root. ${regionFileAdvice}`;
  if (failure?.startsWith('not started') === true) return `cibadmin was ${failure}`;
  if (uid !== 0)
    return 'only root may read the state of the cluster, so the state of the cluster is unknown. Run the same command with sudo, or as root';
  return 'the cluster does not answer on this node. To see why: systemctl status pacemaker. Or run cfha on another node';
}

/** Returns the state of the region from the CIB. Throws `OperationalError` if the cluster does not answer. */
export async function readRegion(exec: Exec, resource: string | undefined): Promise<View> {
  return parseRegionView(await queryCib(exec), resource, timeOfDayMs());
}

/** Returns the output of cibadmin. Throws `OperationalError` with the reason why the cluster does not answer. */
export async function queryCib(exec: Exec): Promise<Result> {
  const cib = await exec({ argv: queryCibArgv, timeoutMs: 10_000 });
  if (cib.code !== 0) throw new OperationalError(describeCibQueryFailure(cib, getRealUid()));
  return cib;
}

/**
 * The lifetime of the location constraint that a switchover or a rejoin creates. The command removes its constraint long before this time,
 * so the constraint expires only if cfha was killed.
 */
const constraintLifetimeMs = 600_000;

/** Returns the expiry time for a temporary location constraint that is created now. */
export function calculateConstraintExpiry(): Date {
  return new Date(timeOfDayMs() + constraintLifetimeMs);
}

const pollIntervalMs = 250;
/**
 * The poll interval while poolers are paused. The poolers hold back their clients until a poll finds the new primary, so this interval is
 * shorter than `pollIntervalMs`.
 */
const pausedPollIntervalMs = 100;

/** Prints the plan, asks the administrator, and takes the steps until the region has the intended state. */
export async function performRegionCommand(
  wanted: RegionCommand,
  options: RegionCommandOptions,
  terminal: Terminal,
): Promise<RegionCommandExitCode> {
  const world = { ...terminal, exec: createSpawnExec() };
  const printer = createPrinter(options.json, world);
  try {
    const { command, before, poolers } = await prepareCommand(wanted, options, world.exec);
    const plan = command.plan(before);
    printer.plan(plan);
    if (!('plan' in plan)) return 'nothing' in plan ? 0 : 2;
    if (options.plan === true) return 0;
    const present = options.yes ? before : await confirmAndRereadRegion(command, plan, { options, world, printer });
    if (present === undefined) return 2;
    await logConfirmedPlan(plan.plan, world);
    return await prepareAndPerformSteps(command, present, { options, world, printer, poolers });
  } catch (error) {
    if (!(error instanceof OperationalError)) throw error;
    world.err(`cfha: ${error.message}\n`);
    return 1;
  }
}

/** Returns the command, its poolers, and the state of the region, which is read again after the slow search for unlogged tables. */
async function prepareCommand(command: RegionCommand, { resource, pause }: RegionCommandOptions, exec: Exec) {
  const before = await readRegion(exec, resource);
  const poolers = pause === false || command.pausesPoolers === undefined ? undefined : readPoolers();
  if (command.movesPrimary?.(before) !== true || !('plan' in command.plan(before))) return { command, before, poolers };
  const warned = await warnAboutUnloggedTables(command, before, exec);
  return { command: warned, before: await readRegion(exec, resource), poolers };
}

/**
 * Asks the administrator to confirm the plan, and returns the state of the region after the answer. Returns undefined without a
 * confirmation, or if the region has changed so that the plan would now differ.
 */
async function confirmAndRereadRegion(
  command: RegionCommand,
  plan: CommandPlan,
  { options, world }: CommandRunContext,
): Promise<View | undefined> {
  if (!(await confirmPlan(world))) return undefined;
  return readRegionIfPlanUnchanged(command, plan, { options, world });
}

/** Reads the region again, and returns its state; undefined if the command's plan for that state differs from `plan`. */
async function readRegionIfPlanUnchanged(
  command: RegionCommand,
  plan: CommandPlan,
  { options, world }: Omit<CommandRunContext, 'printer'>,
): Promise<View | undefined> {
  const present = await readRegion(world.exec, options.resource);
  if (isDeepStrictEqual(command.plan(present), plan)) return present;
  world.err('cfha: the region has changed since the plan was shown; nothing was changed. Run the same command again\n');
  return undefined;
}

/**
 * Logs the administrator's name and one line of the confirmed plan in the journal of this host. `cfha history` reads that line to show who
 * started a switchover or failover. A failure to log is ignored.
 */
async function logConfirmedPlan(plan: readonly string[], { exec, caller }: CommandRunContext['world']): Promise<void> {
  const line = plan.find(isPromotionPlan) ?? plan[0] ?? '';
  if (caller !== undefined)
    await exec({
      argv: ['logger', '--tag', 'cfha', '--', cleanLine(`confirmed by ${caller}: ${line}`)],
      timeoutMs: 2000,
    });
}

async function confirmPlan({ ask, err }: Terminal): Promise<boolean> {
  const isConfirmed = ask !== undefined && (await ask('Continue? [y/N] '));
  if (!isConfirmed)
    err(
      `cfha: ${ask === undefined ? 'nothing was changed; without a terminal, add --yes to confirm' : 'nothing was changed'}\n`,
    );
  return isConfirmed;
}

type CommandRunContext = {
  readonly options: RegionCommandOptions;
  readonly world: Terminal & { exec: Exec };
  readonly printer: ReturnType<typeof createPrinter>;
  readonly poolers?: Poolers | undefined;
  readonly preparedMs?: number;
};

async function prepareAndPerformSteps(
  command: RegionCommand,
  before: View,
  context: CommandRunContext,
): Promise<RegionCommandExitCode> {
  const preparation = command.preparation?.(before);
  if (preparation === undefined) return performStepsWithPoolerPause(command, before, context);
  const startedMs = monotonicMs();
  const refusal = await prepareShutdown(preparation, before, { ...context.world, report: context.printer.progress });
  if (refusal !== undefined) {
    context.printer.plan(refusal);
    return 2;
  }
  const present = await readRegionIfPlanUnchanged(command, command.plan(before), context);
  return present === undefined
    ? 2
    : performStepsWithPoolerPause(command, present, { ...context, preparedMs: monotonicMs() - startedMs });
}

/** Runs the steps of a command. The connection poolers are paused at most once, and are resumed at the end, even after an error. */
async function performStepsWithPoolerPause(
  command: RegionCommand,
  before: View,
  context: CommandRunContext,
): Promise<RegionCommandExitCode> {
  const { pausesPoolers } = command;
  const { poolers } = context;
  if (pausesPoolers === undefined || poolers === undefined)
    return performSteps(command, before, { ...context, beforeStep: () => Promise.resolve(pollIntervalMs) });
  await checkpointBeforePause(before, context.world.exec, context.printer.poolers);
  const present = await readRegionIfPlanUnchanged(command, command.plan(before), context);
  if (present === undefined) return 2;
  const setPaused = createPoolerPauseToggle(poolers, context.world.exec, context.printer.poolers);
  let isPaused = !context.world.stopping();
  const beforeStep: StepPreparation = async (view, progress) => {
    await setPaused((isPaused &&= pausesPoolers(view, progress)));
    return isPaused ? pausedPollIntervalMs : pollIntervalMs;
  };
  return performSteps(command, present, { ...context, beforeStep }).finally(() => setPaused(false));
}

/** Runs before each step. Returns the poll interval in ms, which applies if the step is a wait. */
type StepPreparation = (view: View, progress: CommandProgress) => Promise<number>;

/** Takes the steps of a command until it ends, and reads the CIB again after each step. Returns the exit code. */
async function performSteps(
  command: RegionCommand,
  before: View,
  { options, world, printer, beforeStep, preparedMs }: CommandRunContext & { readonly beforeStep: StepPreparation },
): Promise<RegionCommandExitCode> {
  let progress: CommandProgress = { before, done: [], sinceMs: 0, quietMs: 0, nowMs: timeOfDayMs(), stopping: false };
  let since = monotonicMs();
  let awaited = { for: '', at: since };
  let view = before;
  const readReplayed = watchReplayPosition(command.awaitsStandby, world.exec);
  const followRecoveries = createRecoveryFollower(printer.progress);
  for (;;) {
    const waitMs = await beforeStep(view, progress);
    const replayed = await readReplayed(view);
    const now = monotonicMs();
    const advancedAt = followRecoveries(view, now);
    const times = {
      sinceMs: now - Math.max(since, advancedAt),
      quietMs: now - Math.max(awaited.at, advancedAt),
      nowMs: timeOfDayMs(),
    };
    const step = selectNextStep(command, view, {
      ...progress,
      ...times,
      preparedMs,
      replayed,
      stopping: world.stopping(),
    });
    awaited = updateAwaitedState(step, awaited, now);
    printer.step(step);
    if (step.do === 'end') return step.code === 1 && world.stopping() ? 130 : step.code;
    if (step.do === 'run') {
      await executeRunStep(step, world.exec);
      progress = { ...progress, done: [...progress.done, step.mark] };
      since = monotonicMs();
    } else await new Promise((resolve) => setTimeout(resolve, waitMs));
    view = (await readRegionIfAnswering(world.exec, options.resource)) ?? view;
  }
}

/** Returns a function that prints each advance of a recovery, and gives the time of the last one. */
function createRecoveryFollower(report: (line: string) => void): (view: View, nowMs: number) => number {
  const hasAdvanced = watchRecoveryRecords();
  let advancedAt = -Infinity;
  return (view, nowMs) => {
    if (!hasAdvanced(view.nodes.map((node) => getAttribute(view, node, 'recovery')))) return advancedAt;
    for (const { says } of listRecoveries(view, new Date(timeOfDayMs()))) report(says);
    return (advancedAt = nowMs);
  };
}

type AwaitedState = { readonly for: string; readonly at: number };

/**
 * Returns the text of the current `wait` step, and the time at which that text last changed. The text changes while work advances, for
 * example with the copied bytes. So `CommandProgress.quietMs`, the time without progress, counts from the last change.
 */
function updateAwaitedState(step: CommandStep, before: AwaitedState, now: number): AwaitedState {
  const waitsFor = step.do === 'wait' ? step.for : '';
  return waitsFor !== '' && waitsFor === before.for ? before : { for: waitsFor, at: now };
}

/**
 * Returns the state of the region; undefined while the cluster does not answer. The caller then keeps polling until the command's time
 * limit expires.
 */
async function readRegionIfAnswering(exec: Exec, resource: string | undefined): Promise<View | undefined> {
  try {
    return await readRegion(exec, resource);
  } catch (error) {
    if (error instanceof OperationalError) return undefined;
    throw error;
  }
}

async function executeRunStep({ argv, says }: Extract<CommandStep, { do: 'run' }>, exec: Exec): Promise<void> {
  const { code, stderr, failure } = await exec({ argv, timeoutMs: 60_000 });
  if (code !== 0)
    throw new OperationalError(
      `${says}: ${argv[0]} ${failure ?? `ended with ${String(code)}`}: ${stderr.trim()}; run the same command again`,
    );
}

/** Returns functions that print plans and steps: as plain text, or as one JSON object per line. */
export function createPrinter(json: boolean, { out, err }: Pick<Terminal, 'out' | 'err'>) {
  let waitingFor = '';
  const event = (name: string, of: object): void => out(`${JSON.stringify({ event: name, ...of })}\n`);
  return {
    plan: (plan: CommandPlan): void => {
      if (json) return event('plan', plan);
      if ('nothing' in plan) out(`${plan.nothing}; nothing was done\n`);
      else if ('refused' in plan) err(`cfha: ${plan.refused}\nNothing was changed. To do: ${plan.todo}\n`);
      else out(`${plan.plan.map((line, n) => `${n + 1}. ${line}\n`).join('')}Clients wait: ${plan.wait}\n`);
    },
    progress: (says: string): void => (json ? event('progress', { says }) : out(`${says}\n`)),
    poolers: (says: string): void => (json ? event('poolers', { says }) : out(`${says}\n`)),
    step: (step: CommandStep): void => {
      if (step.do === 'wait' && step.for === waitingFor) return;
      waitingFor = step.do === 'wait' ? step.for : '';
      if (json) return event(step.do, { ...step, do: undefined });
      if (step.do === 'run') out(`${step.says}\n`);
      else if (step.do === 'wait') out(`waiting until ${step.for} (${step.seconds} s at most)\n`);
      else (step.code === 0 ? out : err)(`${step.says.join('\n')}\n`);
    },
  };
}
