// Runs one drill, a deliberate failure, while a test client writes: causes the failure, undoes it, and waits until the
// region or pair is healthy. Before the failure, the scripts that undo it are stored on the hosts.
import { setTimeout as sleep } from 'node:timers/promises';
import { startDefaultClients } from '../client/default-clients.ts';
import { startWriteProber } from '../client/prober.ts';
import { startWriter } from '../client/writer.ts';
import { monotonicMs, timeOfDayMs } from '../../lib/host/clock.ts';
import { cleanLine } from '../../lib/host/foreign-text.ts';
import { selectPhaseLines } from '../measure/phases.ts';
import { findWriteOverlap, listWritableSpans } from '../measure/writable-spans.ts';
import type { DrillBaseline, Drill, DrillStep } from './drill.ts';
import { measureDrill, readClockOffsets, readJournals } from './evidence.ts';
import type { DrillMeasurements } from './result.ts';
import {
  DrillInterrupted,
  observeSystem,
  waitForNextPoll,
  pollIntervalMs,
  StepFailed,
  type DrillRun,
} from './drill-run.ts';
import { loadClientCount } from './steps.ts';
import type { DrillContext, SystemUnderTest } from './system.ts';
import { recordUndoScripts, runRecordedUndo } from './undo.ts';
import { performWithTrial, recordTrials } from './trials.ts';

export async function runDrill<S extends DrillBaseline, State>(
  drill: Drill<S, State>,
  baseline: S,
  system: SystemUnderTest<S, State>,
): Promise<DrillMeasurements> {
  const { context, journal, failback } = system;
  const beganMs = timeOfDayMs();
  const offsets = await readClockOffsets(context.hosts);
  const stopProber = startWriteProber(context.ownTargets, system.hasPacketFilters);
  const writer = startWriter(context.writeTargets);
  const stopDefaultClients = startDefaultClients(context.writeTargets);
  const first = await system.observe();
  const run: DrillRun<S, State> = {
    drill,
    baseline,
    system,
    writer,
    before: first,
    steps: [],
    trials: [],
    writesBeforeStep: 0,
    breaksMs: [],
    interrupted: false,
    stopLoad: undefined,
  };
  await performDrillSteps(run);
  await run.stopLoad?.();
  await run.transferClients?.stop();
  // In a pair of sites, `recoverSystem` moves the primary back to the first site, which also makes clients wait. To
  // measure the failover alone, the time and the new primary are recorded before that.
  const failedOver = failback && { untilMs: timeOfDayMs(), primary: system.primaryIn(await system.observe()) };
  const { healthyMs, lacks, states } = await recoverSystem(run);
  await recordTrials(run);
  const written = await writer.stop();
  const answers = await stopProber();
  const defaultClients = await stopDefaultClients();
  const lines = await readJournals(context.hosts, beganMs, { offsets, services: journal.services });
  const { steps, breaksMs, interrupted, transfers } = run;
  return {
    beganMs,
    steps,
    brokenMs: breaksMs[0],
    interrupted,
    healthyMs,
    lacks,
    primaryAfter: failedOver ? failedOver.primary : system.primaryIn(states),
    rebooted: system.rebooted(states, first),
    ...measureDrill(written, { lines, breaksMs, journal, untilMs: failedOver?.untilMs }),
    defaultClients,
    transfers,
    overlap: findWriteOverlap(answers),
    spans: listWritableSpans(answers),
    lines: selectPhaseLines(lines, journal.signs),
  };
}

/** Performs all steps of the drill, until one fails or an administrator interrupts the drill. */
async function performDrillSteps<S extends DrillBaseline, State>(run: DrillRun<S, State>): Promise<void> {
  const { drill, baseline, system } = run;
  try {
    await performLoggedStep(run, 'clients write', () => waitForFirstWrites(run));
    await performLoggedStep(run, 'the undo scripts are recorded', async () => {
      const problem = await recordUndoScripts(system.context.hosts, drill.undo(baseline));
      if (problem !== undefined) throw new StepFailed(problem);
    });
    for (const step of drill.steps(baseline))
      await performLoggedStep(run, describeStep(step, system.subject), () => performWithTrial(step, run));
  } catch (error) {
    if (error instanceof DrillInterrupted) run.interrupted = true;
    else if (!(error instanceof StepFailed)) throw error;
  }
}

/** Performs a step, and adds it to the report with its time and, if it failed, its error. */
async function performLoggedStep<S extends DrillBaseline, State>(
  run: DrillRun<S, State>,
  says: string,
  perform: () => Promise<void>,
): Promise<void> {
  const { steps, system, writer } = run;
  const atMs = timeOfDayMs();
  run.writesBeforeStep = writer.acknowledged();
  system.context.log(says);
  try {
    await perform();
    steps.push({ says, atMs, failed: undefined });
  } catch (error) {
    if (error instanceof StepFailed) steps.push({ says, atMs, failed: error.message });
    throw error;
  }
}

function describeStep<State>(step: DrillStep<State>, subject: string): string {
  if (step.do === 'healthy') return `the ${subject} is healthy again`;
  if (step.do === 'load')
    return step.turn === 'on' ? `${String(loadClientCount)} more clients write` : 'the additional clients stop';
  return step.says;
}

async function waitForFirstWrites<S extends DrillBaseline, State>(run: DrillRun<S, State>): Promise<void> {
  const { context, limits } = run.system;
  for (
    const end = monotonicMs() + 30_000;
    run.writer.acknowledged() < limits.firstWrites;
    await waitForNextPoll(context)
  )
    if (monotonicMs() > end) throw new StepFailed('the server acknowledged too few writes within 30 s');
}

/**
 * Undoes the failure, and waits until the system is healthy. `lacks` in the result lists the problems that remain after
 * the time limit.
 */
async function recoverSystem<S extends DrillBaseline, State>(run: DrillRun<S, State>) {
  const { drill, baseline, system } = run;
  const open = new Map(drill.undo(baseline).map(({ on }) => [on, '']));
  const end = monotonicMs() + (drill.seconds ?? system.limits.healthySeconds) * 1000;
  system.context.log(`undoing the failure, and waiting until the ${system.subject} is healthy`);
  for (;;) {
    await runPendingUndos(open, system.context);
    const { states, sinceAcknowledgedMs } = await observeSystem(run);
    const lacks = [
      ...system.problems(states, baseline),
      ...[...open].map(([host, cause]) => `${host}: the undo script has not succeeded: ${cause}`),
      ...(sinceAcknowledgedMs < system.limits.maxWriteGapMs ? [] : ['clients cannot write']),
    ];
    if (lacks.length === 0) return { healthyMs: timeOfDayMs(), lacks, states };
    if (monotonicMs() > end) return { healthyMs: undefined, lacks, states };
    if (open.size === 0) await system.failback?.proceed(states, baseline);
    await sleep(pollIntervalMs);
  }
}

/**
 * Runs the undo script on each host in `open`. Removes the host if the script succeeds, and otherwise stores the cause.
 */
async function runPendingUndos(open: Map<string, string>, { hosts }: DrillContext): Promise<void> {
  for (const host of open.keys()) {
    const { code, stderr, failure = 'no answer' } = await runRecordedUndo(hosts, host);
    if (code === 0) open.delete(host);
    else open.set(host, cleanLine(stderr.trim() || failure, 600));
  }
}
