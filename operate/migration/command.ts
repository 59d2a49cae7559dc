// cfha migrate: replace ClusterLabs' resource agent ocf:heartbeat:pgsql by cfha's agent ocf:custom:cfpgsql while PostgreSQL runs. With
// --back, the command does the reverse.
import {
  classifyAgent,
  describeAgent,
  nextMigrationStep,
  describeMigrationSteps,
  listMonitorExitCodes,
  type MigrationStep,
  type MigrationProgress,
  type TargetAgent,
} from './steps.ts';
import { describeNewBehaviour } from './notes.ts';
import { monotonicMs, timeOfDayMs } from '../../lib/host/clock.ts';
import { OperationalError, type Argv, type Exec } from '../../lib/host/processes/exec.ts';
import { createSpawnExec } from '../../lib/host/processes/spawn.ts';
import { queryCibArgv } from '../../lib/pacemaker/cib/state.ts';
import { regionFileAdvice } from '../../lib/region-variable.ts';
import { queryLocalServer } from '../local-query.ts';
import { primaryTimelineSql, parsePrimaryTimeline, findStalePromotions } from '../status/timeline-records.ts';
import { parseRegionView } from '../../lib/pacemaker/cib/region-view.ts';
import { pushCibArgv } from '../../lib/pacemaker/pcs.ts';
import {
  deletePropertyArgv,
  buildAdoptionCibPaths,
  parseResourceState,
  refreshResourceArgv,
  setAgentArgv,
  setPropertyArgv,
  type AdoptionCibFiles,
  type ResourceState,
} from '../../lib/pacemaker/cib/migration.ts';
import type { Output, Terminal } from '../../lib/host/terminal.ts';

type MigrateOptions = {
  readonly resource: string;
  readonly back: boolean;
  readonly plan: boolean;
  readonly yes: boolean;
  /**
   * The directory in which `cfha adopt`, which takes over a hand-built cluster, has saved the former and the new configuration as CIB
   * files. The migration applies their difference in the same CIB update that replaces the agent.
   */
  readonly configuration: string | undefined;
};

type InterruptibleOutput = Output & Pick<Terminal, 'stopping'>;

const pollIntervalMs = 500;
const agentReplacementTimeoutMs = 120_000;

/** Returns the exit code. 0: done, or nothing to do; 1: failed or interrupted; 2: refused, nothing was changed. */
export async function migrateCommand(options: MigrateOptions, terminal: InterruptibleOutput): Promise<number> {
  const { out, err } = terminal;
  const target: TargetAgent = options.back ? 'pgsql' : 'cfpgsql';
  if (options.plan) {
    out(
      describeMigrationSteps(target, options.resource)
        .map((line, n) => `${n + 1}. ${line}\n`)
        .join(''),
    );
    await printPlanNotes(options.resource, err);
    await printContradictingPromotions(options.resource, err);
    return 0;
  }
  if (!options.yes) {
    err(
      `cfha: this changes a running cluster; nothing was changed. See the steps: cfha migrate ${options.resource} --plan. Then add --yes\n`,
    );
    return 2;
  }
  await printContradictingPromotions(options.resource, err);
  try {
    return await replaceAgent(options, target, terminal);
  } catch (error) {
    if (!(error instanceof OperationalError)) throw error;
    err(`cfha: ${error.message}\n`);
    return 1;
  }
}

/** Replaces the resource agent. Ctrl-C restores the old agent. */
async function replaceAgent(
  { resource, configuration }: MigrateOptions,
  target: TargetAgent,
  { out, err, stopping }: InterruptibleOutput,
): Promise<number> {
  const exec = createSpawnExec();
  let phaseBegan = monotonicMs();
  const first = await readResourceState(resource, exec);
  err(describeNewBehaviour(first, resource));
  const files = configuration === undefined ? undefined : buildAdoptionCibPaths(configuration);
  let progress: MigrationProgress = {
    resource,
    target,
    done: [],
    before: listMonitorExitCodes(first),
    firstAgent: first.agent,
    replacesParameters: files !== undefined,
  };
  for (let running = first; ; running = await readResourceState(resource, exec)) {
    const step = refuseIfInterruptedOrLate(nextMigrationStep(running, progress), progress, {
      isStopping: stopping(),
      isLate: monotonicMs() - phaseBegan > agentReplacementTimeoutMs,
    });
    if (step.do === 'finished') return reportCompletion(step, { resource, running, out, err });
    if (step.do === 'refused' && !needsRollback(progress))
      return reportRefusal(step.because, { progress, running, err });
    printStep(step, out);
    await performStep(stepArgv(step, resource, files), exec);
    progress = recordStep(step, progress);
    if (step.do === 'refused') phaseBegan = monotonicMs(); // the rollback has its own time limit
  }
}

/**
 * Prints how the new agent will behave differently. Prints nothing if the cluster does not answer, so that `--plan` works without a
 * cluster.
 */
async function printPlanNotes(resource: string, err: Output['err']): Promise<void> {
  try {
    err(describeNewBehaviour(await readResourceState(resource, createSpawnExec()), resource));
  } catch (error) {
    if (!(error instanceof OperationalError)) throw error;
  }
}

/**
 * Prints each promotion record that contradicts the running primary, and the command that deletes the record. A promotion record is a node
 * attribute with the timeline of the node's last promotion. Because of such a record, cfpgsql would treat the primary as wrongly promoted
 * and stop it.
 */
async function printContradictingPromotions(resource: string, err: Output['err']): Promise<void> {
  const exec = createSpawnExec();
  try {
    const view = parseRegionView(await exec({ argv: queryCibArgv, timeoutMs: 10_000 }), resource, timeOfDayMs());
    for (const { says, todo } of findStalePromotions(
      view,
      parsePrimaryTimeline(await queryLocalServer(primaryTimelineSql, view, exec)),
    ))
      err(
        `note: ${says}: the agent would stop the primary (ROGUE_PRIMARY). If that record is obsolete, first run: ${todo}\n`,
      );
  } catch (error) {
    if (!(error instanceof OperationalError)) throw error; // the migration reports this error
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

function printStep(step: MigrationStep, out: Output['out']): void {
  if (step.do === 'refused') out(`${step.because}: restoring the old agent\n`);
  else if (step.do === 'set agent') out(`agent ocf:${step.agent.provider}:${step.agent.type}\n`);
  else if (step.do === 'refresh') out(`refresh on ${step.node}\n`);
  else if (step.do !== 'wait') out(`${step.do}\n`);
}

type AbortConditions = { readonly isStopping: boolean; readonly isLate: boolean };

/**
 * Replaces the next step by a refusal after Ctrl-C, or if a wait exceeds the time limit. The refusal starts the rollback to the old agent.
 * If the rollback also exceeds the time limit, the migration ends.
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
  readonly err: Output['err'];
};

function reportRefusal(because: string, { progress: { done }, running, err }: RefusedMigration): number {
  err(`cfha: ${because}\n${describeStateAfterRefusal(done.length === 0, running)}\n`);
  return done.length === 0 ? 2 : 1;
}

function describeStateAfterRefusal(nothingDone: boolean, { agent, maintenance }: ResourceState): string {
  if (nothingDone) return 'Nothing was changed.';
  const there = `The agent is ocf:${agent?.provider ?? '?'}:${agent?.type ?? '?'}`;
  return maintenance
    ? `${there}, and the cluster is still in maintenance mode. Run cfha migrate again for that agent; it prints the next step.`
    : `${there} again, as before.`;
}

type FinishedMigration = { readonly resource: string; readonly running: ResourceState } & Output;

function reportCompletion(
  step: Extract<MigrationStep, { do: 'finished' }>,
  { resource, running, out, err }: FinishedMigration,
): number {
  out(
    step.nothingDone
      ? `${resource} already has the agent ${describeAgent(running)}; nothing was done\n`
      : `${resource} now has the agent ${describeAgent(running)}\n`,
  );
  if (step.endedEarly)
    err(
      'note: another administrator has ended maintenance mode before the new agent was probed, so Pacemaker may have restarted PostgreSQL (cfha status)\n',
    );
  return 0;
}

async function readResourceState(resource: string, exec: Exec): Promise<ResourceState> {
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

function stepArgv(step: MigrationStep, resource: string, files: AdoptionCibFiles | undefined): Argv | undefined {
  switch (step.do) {
    case 'maintenance on':
      return setPropertyArgv('maintenance-mode', 'true');
    case 'maintenance off':
      return deletePropertyArgv('maintenance-mode');
    case 'set agent':
      if (files === undefined) return setAgentArgv(resource, step.agent);
      return classifyAgent(step.agent) === 'cfpgsql'
        ? pushCibArgv(files.adopted, files.former)
        : pushCibArgv(files.former, files.adopted);
    case 'refresh':
      return refreshResourceArgv(resource, step.node);
    case 'wait':
    case 'finished':
    case 'refused':
      return undefined;
  }
}

/** Runs the command of a step. If `argv` is undefined, the function waits for one poll interval instead. */
async function performStep(argv: Argv | undefined, exec: Exec): Promise<void> {
  if (argv === undefined) {
    await new Promise((resolve) => setTimeout(resolve, pollIntervalMs));
    return;
  }
  const { code, stderr, failure } = await exec({ argv, timeoutMs: 60_000 });
  if (code !== 0)
    throw new OperationalError(
      `${argv.slice(0, 2).join(' ')} ${failure ?? `ended with ${String(code)}`}: ${stderr.trim()}; run cfha migrate again`,
    );
}
