// Performs one step of a drill. Throws `StepFailed` with the reason.
import { setTimeout as sleep } from 'node:timers/promises';
import { findConnectionError, runScript, type Hosts } from '../../lib/host/hosts.ts';
import type { Result } from '../../lib/host/processes/exec.ts';
import { startTransfers } from '../client/transfers.ts';
import { startLoadClients } from '../client/writer.ts';
import { monotonicMs, timeOfDayMs } from '../../lib/host/clock.ts';
import { maskSecrets } from '../../lib/host/log.ts';
import { getOwn } from '../../lib/own-property.ts';
import type { DrillBaseline, DrillObservation, DrillStep } from './drill.ts';
import { observeSystem, waitForNextPoll, StepFailed, type DrillRun } from './drill-run.ts';
import { runRecordedUndo } from './undo.ts';

/** The number of additional clients that a `load` step starts. */
export const loadClientCount = 8;

type StepOfKind<State, Do> = Extract<DrillStep<State>, { do: Do }>;

export async function performDrillStep<S extends DrillBaseline, State>(
  step: DrillStep<State>,
  run: DrillRun<S, State>,
): Promise<void> {
  const { drill, system, baseline } = run;
  const { hosts, writeTargets } = system.context;
  switch (step.do) {
    case 'run':
      return runStepScript(step, run);
    case 'poll':
      return pollStepScript(step, run);
    case 'wait':
      return waitForCondition(step, run);
    case 'stays':
      return checkConditionStaysTrue(step, run);
    case 'undo':
      // A host may be rebooting. A script that fails stays stored, and must succeed at the end of the drill.
      await Promise.all(hosts.names.map((host) => runRecordedUndo(hosts, host)));
      return;
    case 'healthy':
      await waitForCondition(
        {
          seconds: drill.seconds ?? system.limits.healthySeconds,
          until: ({ states }) => system.problems(states, baseline).length === 0,
        },
        run,
      );
      run.before = await system.observe();
      return;
    case 'transfer':
      return waitForTransfers(run);
    case 'audit':
      return auditTransfers(run);
    case 'load':
      if (step.turn === 'on') run.stopLoad = startLoadClients(writeTargets, loadClientCount);
      else await run.stopLoad?.();
  }
}

const transfersPerStep = 300;

async function waitForTransfers<S extends DrillBaseline, State>(run: DrillRun<S, State>): Promise<void> {
  const clients = (run.transferClients ??= await startTransfers(run.system.context.writeTargets));
  if (clients === undefined) throw new StepFailed('the accounts could not be created');
  const wanted = clients.acknowledged() + transfersPerStep;
  await waitForCondition({ seconds: 120, until: () => clients.acknowledged() >= wanted }, run);
}

async function auditTransfers<S extends DrillBaseline, State>(run: DrillRun<S, State>): Promise<void> {
  await run.transferClients?.stop();
  run.transfers = await run.transferClients?.audit();
  if (run.transfers === undefined) throw new StepFailed('the tables could not be read');
}

class HostLost extends Error {
  readonly result: Result;
  constructor(result: Result) {
    super();
    this.result = result;
  }
}

/** Runs the script or the program of a step once. */
export async function runOnHost(
  hosts: Hosts,
  { on, script }: Pick<StepOfKind<never, 'run'>, 'on' | 'script'>,
  seconds: number,
): Promise<Result> {
  if (typeof script === 'string') return runScript(hosts, on, { text: `${script}\n`, seconds });
  const endMs = monotonicMs() + seconds * 1000;
  let lastRunMs = 0;
  const isEnding = (): boolean => endMs - monotonicMs() < 3 * lastRunMs + 2000;
  const run = async (line: string): Promise<Result> => {
    const startMs = monotonicMs();
    const left = Math.ceil((endMs - startMs) / 1000);
    if (left <= 0) throw new HostLost({ code: undefined, failure: 'timed out', stdout: '', stderr: '' });
    const result = await runScript(hosts, on, { text: `${line}\n`, seconds: left });
    lastRunMs = monotonicMs() - startMs;
    if (findConnectionError(result) !== undefined) throw new HostLost(result);
    return result;
  };
  try {
    return await script({ run, pause: () => sleep(1000), isEnding });
  } catch (error) {
    if (error instanceof HostLost) return error.result;
    throw error;
  }
}

async function runStepScript<S extends DrillBaseline, State>(
  step: StepOfKind<State, 'run'>,
  { system, breaksMs }: DrillRun<S, State>,
): Promise<void> {
  if (step.breaks === true) breaksMs.push(timeOfDayMs());
  const seconds = step.seconds ?? system.limits.scriptSeconds;
  const result = await runOnHost(system.context.hosts, step, seconds);
  if (step.mayFail === true) return;
  const output = `${result.stdout}${result.stderr}`.trim();
  const succeeded = step.expects === undefined ? result.code === 0 : step.expects.test(output);
  if (succeeded) return;
  const shown = maskSecrets(output, system.secrets).slice(-600);
  throw new StepFailed(`${result.failure ?? `exit code ${String(result.code)}`}: ${shown}`);
}

async function pollStepScript<S extends DrillBaseline, State>(
  step: StepOfKind<State, 'poll'>,
  { system: { context, secrets } }: DrillRun<S, State>,
): Promise<void> {
  const end = monotonicMs() + step.seconds * 1000;
  for (;;) {
    const { stdout, stderr } = await runOnHost(context.hosts, step, 20);
    if (step.expects.test(stdout)) return;
    if (monotonicMs() > end)
      throw new StepFailed(
        `did not happen within ${String(step.seconds)} s: ${maskSecrets(`${stdout}${stderr}`, secrets).trim().slice(-400)}`,
      );
    await waitForNextPoll(context);
  }
}

const maxShutdownWaitMs = 30_000;

async function waitForCondition<S extends DrillBaseline, State>(
  { seconds, until, nodeExpectedDown }: Pick<StepOfKind<State, 'wait'>, 'seconds' | 'until' | 'nodeExpectedDown'>,
  run: DrillRun<S, State>,
): Promise<void> {
  const { system } = run;
  const startedMs = monotonicMs();
  const isStillRunning = ({ states, before }: DrillObservation<State>): boolean =>
    nodeExpectedDown !== undefined &&
    getOwn(states, nodeExpectedDown) !== undefined &&
    !system.rebooted(states, before).includes(nodeExpectedDown);
  for (;;) {
    const observation = await observeSystem(run);
    if (until(observation)) return;
    const waitedMs = monotonicMs() - startedMs;
    if (waitedMs > seconds * 1000)
      throw new StepFailed(`did not happen within ${String(seconds)} s; ${system.describe(observation)}`);
    if (waitedMs > maxShutdownWaitMs && isStillRunning(observation))
      throw new StepFailed(
        `${nodeExpectedDown ?? ''} still runs and has not rebooted; ${system.describe(observation)}`,
      );
    await waitForNextPoll(system.context);
  }
}

async function checkConditionStaysTrue<S extends DrillBaseline, State>(
  step: StepOfKind<State, 'stays'>,
  run: DrillRun<S, State>,
): Promise<void> {
  const { system } = run;
  for (const end = monotonicMs() + step.seconds * 1000; monotonicMs() < end; await waitForNextPoll(system.context)) {
    const observation = await observeSystem(run);
    if (!step.while(observation))
      throw new StepFailed(`did not stay true for ${String(step.seconds)} s; ${system.describe(observation)}`);
  }
}
