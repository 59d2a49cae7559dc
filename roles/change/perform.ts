// Performs a command that changes a running region: makes its plan, prepares the shutdown of the primary, and pauses
// the poolers.
import { changedPlanMessage, performChange, type ChangeOptions, type Proposal } from '../../lib/command/change.ts';
import { printPlan } from '../../lib/command/plan.ts';
import { askVersionRefusal } from '../../lib/postgres/known-version.ts';
import {
  createTransactionWait,
  noteLongTransactions,
  type TransactionNotes,
  type TransactionOptions,
} from '../../lib/postgres/transactions/long.ts';
import { readRegion } from '../../status/collect/cib-query.ts';
import { locateData } from '../../status/facts/agent-parameters.ts';
import { readMeasuredRegion } from '../../status/read.ts';
import { createPrimaryQuery } from '../switchover/primary-query.ts';
import { performSteps, pollIntervalMs, type StepContext } from './step-loop.ts';
import { createStepPrinter } from './step-printer.ts';
import { isDeepStrictEqual } from 'node:util';
import { monotonicMs, timeOfDayMs } from '../../lib/host/clock.ts';
import type { Exec } from '../../lib/host/processes/exec.ts';
import type { Terminal } from '../../lib/host/terminal.ts';
import { createSpawnExec } from '../../lib/host/processes/spawn.ts';
import type { CommandPlan, CommandProgress, RegionCommand } from '../region-command.ts';
import { findPrimaryNode, getAttribute, type View } from '../../lib/pacemaker/cib/region-view.ts';
import { readPoolers, type Poolers } from '../../lib/postgres/client/pooler.ts';
import { isPromotionPlan } from '../../history/signs.ts';
import { createPoolerPauseToggle, describePause } from '../switchover/pooler-pause.ts';
import { findUnloggedLoss, warnAboutUnloggedTables } from '../switchover/unlogged-query.ts';
import { prepareShutdown } from './preparation.ts';
import { refuseUnfitNodes, testNodes } from './successor-test.ts';
import { describeMissingCheckpoint, writeCheckpoint } from './checkpoint.ts';

export type RegionCommandOptions = ChangeOptions &
  TransactionOptions & {
    readonly resource: string | undefined;
    /** If false, the command does not pause the connection poolers. */
    readonly pause?: boolean | undefined;
  };

/**
 * Creates a command that depends on more than the CIB. Called for each plan, so that the facts are not older than the
 * consent.
 */
type CommandFactory = (view: View, exec: Exec) => RegionCommand | Promise<RegionCommand>;

type RunContext = StepContext &
  TransactionOptions & {
    readonly terminal: Terminal;
    readonly json: boolean;
    readonly poolers: Poolers | undefined;
  };

/**
 * The lifetime of the location constraint that a switchover or a rejoin creates. It expires only if the command
 * has died in a region without watchers.
 */
const constraintLifetimeMs = 600_000;

/** Returns the expiry time for a temporary location constraint that is created now. */
export function calculateConstraintExpiry(): Date {
  return new Date(timeOfDayMs() + constraintLifetimeMs);
}

/**
 * Paused poolers hold back their clients until a poll finds the new primary, so this interval is shorter than the usual
 * one.
 */
const pausedPollIntervalMs = 100;

/** Prints the plan, asks the administrator, and takes the steps until the region has the intended state. */
export function performRegionCommand(
  wanted: RegionCommand | CommandFactory,
  options: RegionCommandOptions,
  terminal: Terminal,
): Promise<number> {
  const { resource, json, pause, waitForTransactions } = options;
  const { stopping } = terminal;
  const exec = createSpawnExec();
  const read = () => readRegion(exec, resource);
  let unlogged: readonly string[] | undefined;
  const propose = async (): Promise<Proposal> => {
    const created = typeof wanted === 'function' ? await wanted(await read(), exec) : wanted;
    // The search is slow and its sizes keep changing, so it is made once, and before the reading on which the plan
    // rests.
    unlogged ??= await findUnloggedLoss(created, read, exec);
    const command = warnAboutUnloggedTables(created, unlogged);
    const view = await read();
    const plan = options.plan ? await planByLastMeasurement(command, view, exec) : command.plan(view);
    if (!('plan' in plan)) return plan;
    const refused = await askVersionRefusal(exec, locateData(view));
    if (refused !== undefined) return { refused };
    const poolers = pause === false ? undefined : findPoolersToPause(command, view);
    const printer = createStepPrinter(json, terminal);
    const context = { read, exec, stopping, printer, terminal, json, poolers, waitForTransactions };
    return {
      ...plan,
      ...(await noteEffectOnClients(command, view, context)),
      identity: plan,
      summary: plan.plan.find(isPromotionPlan),
      run: () => prepareAndPerformSteps(command, view, context),
    };
  };
  return performChange({ plan: propose, stopping }, options, terminal);
}

function findPoolersToPause(command: RegionCommand, view: View): Poolers | undefined {
  return command.stopsPrimary?.(view) === true ? readPoolers() : undefined;
}

async function noteEffectOnClients(command: RegionCommand, view: View, context: RunContext): Promise<TransactionNotes> {
  if (command.stopsPrimary?.(view) !== true) return {};
  const notes = await noteLongTransactions(createPrimaryQuery(view, context.exec), context);
  const warnings = [
    ...(notes.warnings ?? []),
    ...(await describeMissingCheckpoint(view, context.exec)),
    ...(context.poolers === undefined ? [] : await describePause(context.poolers)),
  ];
  return warnings.length === 0 ? notes : { ...notes, warnings };
}

/** For `--plan`, which may not even ask the nodes to measure again. */
async function planByLastMeasurement(command: RegionCommand, view: View, exec: Exec): Promise<CommandPlan> {
  const plan = command.plan(view);
  const preparation = 'plan' in plan ? command.preparation?.(view) : undefined;
  return (preparation && refuseUnfitNodes(await readMeasuredRegion(view, exec), preparation)) ?? plan;
}

/**
 * Reads the region again after a preparation. Returns undefined if the command's plan differs from the one for
 * `before`.
 */
async function readIfPlanUnchanged(
  command: RegionCommand,
  before: View,
  { read, terminal }: RunContext,
): Promise<View | undefined> {
  const present = await read();
  if (isDeepStrictEqual(command.plan(present), command.plan(before))) return present;
  terminal.err(changedPlanMessage);
  return undefined;
}

/**
 * A long wait would outdate the preparation, and a transaction may become long during the preparation. So there are two
 * waits.
 */
async function preparePrimaryStop(
  command: RegionCommand,
  view: View,
  context: RunContext,
): Promise<CommandPlan | undefined> {
  const world = { ...context, report: context.printer.progress };
  const preparation = command.preparation?.(view);
  const wait = createTransactionWait(createPrimaryQuery(view, context.exec), world);
  const refusal = await wait();
  if (refusal !== undefined || preparation === undefined || context.stopping()) return refusal;
  return (await prepareShutdown(preparation, view, world)) ?? wait();
}

async function prepareAndPerformSteps(command: RegionCommand, before: View, context: RunContext): Promise<number> {
  const stopsPrimary = command.stopsPrimary?.(before) === true;
  const ofStandby = stopsPrimary ? undefined : command.preparation?.(before);
  if (!stopsPrimary && ofStandby === undefined) return performStepsWithPoolerPause(command, before, context);
  return performStepsAfter(
    () =>
      ofStandby === undefined
        ? preparePrimaryStop(command, before, context)
        : testNodes(ofStandby, before, { ...context, report: context.printer.progress }),
    { command, before },
    context,
  );
}

async function performStepsAfter(
  prepare: () => Promise<CommandPlan | undefined>,
  { command, before }: { readonly command: RegionCommand; readonly before: View },
  context: RunContext,
): Promise<number> {
  const startedMs = monotonicMs();
  const refusal = await prepare();
  if (refusal !== undefined) {
    printPlan(refusal, context.json, context.terminal);
    return 2;
  }
  const present = await readIfPlanUnchanged(command, before, context);
  return present === undefined
    ? 2
    : performStepsWithPoolerPause(command, present, { ...context, preparedMs: monotonicMs() - startedMs });
}

/**
 * The poolers stay paused until a primary has the virtual IP, and that primary is another one or will not be stopped
 * any more.
 */
export function mustStayPaused(command: RegionCommand, view: View, progress: CommandProgress): boolean {
  const primary = findPrimaryNode(view);
  if (primary === undefined || getAttribute(view, primary, 'recovery') !== undefined) return true;
  if (view.vip !== undefined && view.vip.on !== primary.name) return true;
  return primary.name === findPrimaryNode(progress.before)?.name && command.isStopOver?.(view, progress) !== true;
}

/**
 * Runs the steps of a command. The connection poolers are paused at most once, and are resumed at the end, even after
 * an error.
 */
async function performStepsWithPoolerPause(command: RegionCommand, before: View, context: RunContext): Promise<number> {
  const { poolers } = context;
  if (poolers === undefined) return performSteps(command, before, context);
  // A forced switchover has had no preparation, and the pause must not last as long as a checkpoint.
  if (command.preparation?.(before) === undefined)
    await writeCheckpoint(before, { ...context, report: context.printer.poolers });
  const present = await readIfPlanUnchanged(command, before, context);
  if (present === undefined) return 2;
  const setPaused = createPoolerPauseToggle(poolers, context.exec, context.printer.poolers);
  let isPaused = !context.stopping();
  const beforeStep: StepContext['beforeStep'] = async (view, progress) => {
    await setPaused((isPaused &&= mustStayPaused(command, view, progress)));
    return isPaused ? pausedPollIntervalMs : pollIntervalMs;
  };
  return performSteps(command, present, { ...context, beforeStep }).finally(() => setPaused(false));
}
