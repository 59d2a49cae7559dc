// Takes the steps of `cfha migrate`, and restores the old agent after a refusal or Ctrl-C.
import { setTimeout as sleep } from 'node:timers/promises';
import type { Report } from '../../lib/command/plan.ts';
import {
  classifyAgent,
  describeAgent,
  nextMigrationStep,
  type MigrationStep,
  type MigrationProgress,
} from './steps.ts';
import { monotonicMs, timeOfDayMs } from '../../lib/host/clock.ts';
import { OperationalError, type Argv, type Exec } from '../../lib/host/processes/exec.ts';
import { queryCibArgv } from '../../lib/pacemaker/cib/state.ts';
import { regionFileAdvice } from '../../lib/region-variable.ts';
import { pushCibArgv } from '../../lib/pacemaker/pcs.ts';
import {
  deletePropertyArgv,
  parseResourceState,
  refreshResourceArgv,
  setAgentArgv,
  setParameterArgv,
  type AdoptionCibFiles,
  type ResourceState,
} from '../../lib/pacemaker/cib/migration.ts';
import type { Terminal } from '../../lib/host/terminal.ts';
import { describeCaller } from '../../lib/host/login/caller.ts';
import { endPauseArgv, pauseArgv } from '../../lib/pacemaker/cib/pause.ts';

type Replacement = {
  readonly first: ResourceState;
  readonly start: MigrationProgress;
  readonly files: AdoptionCibFiles | undefined;
};

type ReplacementIo = Pick<Terminal, 'err' | 'stopping'> & {
  readonly exec: Exec;
  readonly report: Report;
  /** Prints a failure, and returns its exit code. */
  readonly fail: (code: 1 | 2, says: string) => number;
};

const pollIntervalMs = 500;
const agentReplacementTimeoutMs = 120_000;

/** Returns the exit code. 0: done; 1: failed or interrupted; 2: refused, nothing was changed. */
export async function replaceAgent({ first, start, files }: Replacement, io: ReplacementIo): Promise<number> {
  const { exec, report, stopping } = io;
  const { resource } = start;
  let phaseBegan = monotonicMs();
  let progress = start;
  for (let running = first; ; running = await readResourceState(resource, exec)) {
    const step = refuseIfInterruptedOrLate(nextMigrationStep(running, progress), progress, {
      isStopping: stopping(),
      isLate: monotonicMs() - phaseBegan > agentReplacementTimeoutMs,
    });
    if (step.do === 'finished')
      return reportCompletion(step, `${resource} now has the agent ${describeAgent(running)}`, io);
    if (step.do === 'refused' && !needsRollback(progress))
      return reportRefusal(step.because, { progress, running, fail: io.fail });
    const says = describeStep(step);
    if (step.do !== 'wait') report('run', { says }, says);
    for (const argv of listStepArgvs(step, resource, files)) await performStep(argv, exec);
    progress = recordStep(step, progress);
    if (step.do === 'refused') phaseBegan = monotonicMs(); // the rollback has its own time limit
  }
}

function needsRollback({ done, rollback }: MigrationProgress): boolean {
  return done.length > 0 && rollback === undefined;
}

/** Returns the progress after `step`. A `refused` step starts the rollback to the old agent. */
function recordStep(step: MigrationStep, progress: MigrationProgress): MigrationProgress {
  if (step.do === 'refused') return { ...progress, rollback: step.because };
  return step.do === 'wait' ? progress : { ...progress, done: [...progress.done, step] };
}

function describeStep(step: MigrationStep): string {
  if (step.do === 'refused') return `${step.because}: restoring the old agent`;
  if (step.do === 'set agent') return `agent ocf:${step.agent.provider}:${step.agent.type}`;
  if (step.do === 'set go_alone') return `parameter go_alone=${step.value ?? ''}`;
  return step.do === 'refresh' ? `refresh on ${step.node}` : step.do;
}

type AbortConditions = { readonly isStopping: boolean; readonly isLate: boolean };

/**
 * Replaces the next step by a refusal after Ctrl-C, or if a wait exceeds the time limit. The refusal starts the
 * rollback to the old agent. If the rollback also exceeds the time limit, the migration ends.
 */
function refuseIfInterruptedOrLate(
  next: MigrationStep,
  { rollback }: MigrationProgress,
  { isStopping, isLate }: AbortConditions,
): MigrationStep {
  if (next.do === 'finished') return next;
  if (isStopping && rollback === undefined) return { do: 'refused', because: 'interrupted' };
  return isLate && next.do === 'wait'
    ? { do: 'refused', because: `not reached within ${agentReplacementTimeoutMs / 1000} s: ${next.for}` }
    : next;
}

type RefusedMigration = {
  readonly progress: MigrationProgress;
  readonly running: ResourceState;
  readonly fail: ReplacementIo['fail'];
};

function reportRefusal(because: string, { progress: { done }, running, fail }: RefusedMigration): number {
  return fail(done.length === 0 ? 2 : 1, `${because}\n${describeStateAfterRefusal(done.length === 0, running)}`);
}

function describeStateAfterRefusal(nothingDone: boolean, { agent, maintenance }: ResourceState): string {
  if (nothingDone) return 'Nothing was changed.';
  const there = `The agent is ocf:${agent?.provider ?? '?'}:${agent?.type ?? '?'}`;
  return maintenance
    ? `${there}, and the cluster is still in maintenance mode. Run cfha migrate again for that agent; it prints the next step.`
    : `${there} again, as before.`;
}

function reportCompletion(
  step: Extract<MigrationStep, { do: 'finished' }>,
  says: string,
  { report, err }: ReplacementIo,
): 0 {
  report('end', { code: 0, says: [says] }, says);
  if (step.endedEarly)
    err(
      'note: another administrator has ended maintenance mode before the new agent was probed, so Pacemaker may have restarted PostgreSQL (cfha status)\n',
    );
  return 0;
}

export async function readResourceState(resource: string, exec: Exec): Promise<ResourceState> {
  const cib = await exec({ argv: queryCibArgv, timeoutMs: 10_000 });
  if (cib.code !== 0)
    throw new OperationalError(
      `the cluster does not answer. Run cfha as root on a node where Pacemaker runs (systemctl status pacemaker). ${regionFileAdvice}`,
    );
  const running = parseResourceState(cib.stdout, resource, timeOfDayMs());
  if (running.agent === undefined)
    throw new OperationalError(`the cluster has no resource "${resource}" (pcs resource status lists them)`);
  return running;
}

/** Longer than a replacement and its rollback. */
const pauseMs = 600_000;

/**
 * Maintenance mode is a pause, which ends by itself if this command dies with its node. The permanent option would
 * override the pause, even with the value false.
 */
function listStepArgvs(
  step: MigrationStep,
  resource: string,
  files: AdoptionCibFiles | undefined,
): readonly (Argv | undefined)[] {
  // The deletion takes the option from any set, and fails if two have it.
  const ending = [endPauseArgv, deletePropertyArgv('maintenance-mode')];
  const since = timeOfDayMs();
  if (step.do === 'maintenance on')
    return [...ending, pauseArgv({ since, until: since + pauseMs, by: describeCaller(), why: 'cfha migrate' })];
  return step.do === 'maintenance off' ? ending : [stepArgv(step, resource, files)];
}

function stepArgv(step: MigrationStep, resource: string, files: AdoptionCibFiles | undefined): Argv | undefined {
  switch (step.do) {
    case 'set agent':
      if (files === undefined) return setAgentArgv(resource, step.agent);
      return classifyAgent(step.agent) === 'cfpgsql'
        ? pushCibArgv(files.adopted, files.former)
        : pushCibArgv(files.former, files.adopted);
    case 'set go_alone':
      return setParameterArgv(resource, 'go_alone', step.value);
    case 'refresh':
      return refreshResourceArgv(resource, step.node);
    default:
      return undefined;
  }
}

/** Runs the command of a step. If `argv` is undefined, the function waits for one poll interval instead. */
async function performStep(argv: Argv | undefined, exec: Exec): Promise<void> {
  if (argv === undefined) {
    await sleep(pollIntervalMs);
    return;
  }
  const { code, stderr, failure } = await exec({ argv, timeoutMs: 60_000 });
  if (code !== 0)
    throw new OperationalError(
      `${argv.slice(0, 2).join(' ')} ${failure ?? `ended with ${String(code)}`}: ${stderr.trim()}; run cfha migrate again`,
    );
}
