// Times the steps that try a fence device, and stores their outcome on the hosts.
import { monotonicMs, timeOfDayMs } from '../../lib/host/clock.ts';
import { cleanLine } from '../../lib/host/foreign-text.ts';
import { runScript } from '../../lib/host/hosts.ts';
import type { DrillBaseline, DrillStep } from './drill.ts';
import { StepFailed, type DrillRun } from './drill-run.ts';
import { performDrillStep } from './steps.ts';

/** An interrupted step says nothing about its device. */
export async function performWithTrial<S extends DrillBaseline, State>(
  step: DrillStep<State>,
  run: DrillRun<S, State>,
): Promise<void> {
  const { trial, advice } = step;
  const atMs = timeOfDayMs();
  const beganMs = monotonicMs();
  const note = (hasFailed: boolean): void => {
    if (trial === undefined || run.system.context.isInterrupted()) return;
    run.trials.push({ ...trial, atMs, seconds: (monotonicMs() - beganMs) / 1000, hasFailed });
  };
  try {
    await performDrillStep(step, run);
    note(false);
  } catch (error) {
    if (!(error instanceof StepFailed)) throw error;
    note(true);
    throw advice === undefined ? error : new StepFailed(`${error.message}; ${advice}`);
  }
}

/** Fails the drill if no host stores the outcome, because the status would keep its former answer. */
export async function recordTrials<S extends DrillBaseline, State>({
  drill,
  baseline,
  system,
  trials,
  steps,
}: DrillRun<S, State>): Promise<void> {
  const commands = drill.record?.(baseline, trials) ?? [];
  if (commands.length === 0) return;
  const { hosts } = system.context;
  const failures: string[] = [];
  for (const host of hosts.names) {
    const { code, stderr, failure } = await runScript(hosts, host, { text: `${commands.join(' && ')}\n`, seconds: 60 });
    if (code === 0) return;
    failures.push(`${host}: ${cleanLine(failure ?? stderr.trim())}`);
  }
  steps.push({ says: 'the outcome is recorded for cfha status', atMs: timeOfDayMs(), failed: failures.join('; ') });
}
