// Takes the steps of a command that changes a running region, and measures how long it has waited without progress.
import { getCurrentChange } from '../../lib/changes/current.ts';
import type { createStepPrinter } from './step-printer.ts';
import { monotonicMs, timeOfDayMs } from '../../lib/host/clock.ts';
import { OperationalError, type Exec } from '../../lib/host/processes/exec.ts';
import { selectNextStep, type CommandStep, type CommandProgress, type RegionCommand } from '../region-command.ts';
import { getAttribute, type View } from '../../lib/pacemaker/cib/region-view.ts';
import { watchReplayPosition } from './replay-position.ts';
import { watchRecoveryRecords } from '../../meta/recovery-record.ts';
import { listRecoveries } from '../../status/judge/nodes/recovery.ts';
import type { MarkKind } from '../../lib/pacemaker/marks.ts';
import { forgetMark, recordMark } from '../../lib/pacemaker/own-marks.ts';

export const pollIntervalMs = 250;

export type StepContext = {
  readonly read: () => Promise<View>;
  readonly exec: Exec;
  readonly stopping: () => boolean;
  readonly printer: ReturnType<typeof createStepPrinter>;
  readonly preparedMs?: number;
  /** Runs before each step. Returns the poll interval in ms, which applies if the step is a wait. */
  readonly beforeStep?: (view: View, progress: CommandProgress) => Promise<number>;
};

/** Takes the steps of a command until it ends, and reads the CIB again after each step. Returns the exit code. */
export async function performSteps(
  command: RegionCommand,
  before: View,
  { read, exec, stopping, printer, beforeStep, preparedMs }: StepContext,
): Promise<0 | 1 | 3> {
  let progress: CommandProgress = { before, done: [], sinceMs: 0, quietMs: 0, nowMs: timeOfDayMs(), stopping: false };
  let since = monotonicMs();
  let awaited = { for: '', at: since };
  let view = before;
  const marks = new Set<MarkKind>();
  const readReplayed = watchReplayPosition(command.awaitsStandby, exec);
  const followRecoveries = createRecoveryFollower(printer.progress);
  for (;;) {
    const waitMs = (await beforeStep?.(view, progress)) ?? pollIntervalMs;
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
      stopping: stopping(),
    });
    awaited = updateAwaitedState(step, awaited, now);
    await forgetMarksAtEnd(step, marks, exec);
    printer.step(step);
    if (step.do === 'end') return step.code;
    if (step.do === 'run') {
      await executeRunStep(step, marks, exec);
      progress = { ...progress, done: [...progress.done, step.mark] };
      since = monotonicMs();
    } else await new Promise((resolve) => setTimeout(resolve, waitMs));
    view = (await readRegionIfAnswering(read)) ?? view;
  }
}

/** A command that reaches its end has removed each mark, or wants it to stay. After an error, a watcher undoes them. */
async function forgetMarksAtEnd(step: CommandStep, marks: ReadonlySet<MarkKind>, exec: Exec): Promise<void> {
  if (step.do === 'end') for (const kind of marks) await forgetMark(kind, exec);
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
 * Returns the text of the current `wait` step, and the time at which that text last changed. The text changes while
 * work advances, for example with the copied bytes. So `CommandProgress.quietMs`, the time without progress, counts
 * from the last change.
 */
function updateAwaitedState(step: CommandStep, before: AwaitedState, now: number): AwaitedState {
  const waitsFor = step.do === 'wait' ? step.for : '';
  return waitsFor !== '' && waitsFor === before.for ? before : { for: waitsFor, at: now };
}

/**
 * Returns the state of the region; undefined while the cluster does not answer. The caller then keeps polling until the
 * command's time limit expires.
 */
async function readRegionIfAnswering(read: StepContext['read']): Promise<View | undefined> {
  try {
    return await read();
  } catch (error) {
    if (error instanceof OperationalError) return undefined;
    throw error;
  }
}

async function executeRunStep(
  { argv, input = '', says, sets }: Extract<CommandStep, { do: 'run' }>,
  marks: Set<MarkKind>,
  exec: Exec,
): Promise<void> {
  getCurrentChange()?.step({ says });
  if (sets !== undefined) {
    await recordMark(sets, exec);
    marks.add(sets.kind);
  }
  const { code, stderr, failure } = await exec({ argv, input, timeoutMs: 60_000 });
  if (code !== 0)
    throw new OperationalError(
      `${says}: ${argv[0]} ${failure ?? `ended with ${String(code)}`}: ${stderr.trim()}; run the same command again`,
    );
}
