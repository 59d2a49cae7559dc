// Starts and stops the systemd unit that rewinds or clones this node in the background (the rejoin job).
import { setTimeout as sleep } from 'node:timers/promises';
import { getInvokedPath } from '../../lib/host/processes/own-executable.ts';
import type { Argv } from '../../lib/host/processes/exec.ts';
import { startUnitArgv, stopUnitArgvs, isUnitActive, isUnitActiveArgv } from '../../lib/host/processes/systemd.ts';
import { markRejoinRequestUsed } from '../records/failed-base-backup.ts';
import { removeRejoinJobRecord, buildRejoinUnitName, writeRejoinJobRecord } from '../records/rejoin-job.ts';
import { timeLeftMs, type ActionContext } from '../context.ts';
import { describeProgramExit, type StepOutcome, type NamedStep } from './outcome.ts';
import { writeRejoinProgress } from './rejoin-progress.ts';
import { describeStep } from '../steps.ts';

export async function executeRejoinJobStep(
  step: NamedStep<'start rejoin' | 'end rejoin' | 'end consent'>,
  context: ActionContext,
): Promise<StepOutcome> {
  if (step.do === 'end consent') {
    markRejoinRequestUsed(context.call.resource);
    return {};
  }
  return step.do === 'start rejoin' ? startRejoinJob(step, context) : stopRejoinJob(context);
}

async function startRejoinJob(step: NamedStep<'start rejoin'>, context: ActionContext): Promise<StepOutcome> {
  const { resource } = context.call;
  writeRejoinJobRecord(resource, { environment: context.environment?.() ?? {} });
  const argv = startUnitArgv(buildRejoinUnitName(resource), [getInvokedPath(), 'rejoin', resource]);
  const result = await context.exec({ argv, timeoutMs: Math.min(20_000, timeLeftMs(context)) });
  if (result.code === 0) return {};
  removeRejoinJobRecord(resource);
  return { failed: { code: 'STEP_FAILED', step: describeStep(step), message: describeProgramExit(result) } };
}

const pollMs = 500;

/**
 * Stops the unit; a missing unit counts as stopped. The record of the job is removed only after the unit has stopped,
 * because an active unit could still start a server.
 */
async function stopRejoinJob(context: ActionContext): Promise<StepOutcome> {
  const { resource } = context.call;
  const run = (argv: Argv) => context.exec({ argv, timeoutMs: Math.min(20_000, timeLeftMs(context)) });
  for (;;) {
    for (const argv of stopUnitArgvs(buildRejoinUnitName(resource))) await run(argv);
    const answer = await run(isUnitActiveArgv(buildRejoinUnitName(resource)));
    if (!isUnitActive(answer)) break;
    const step = describeStep({ do: 'end rejoin' });
    if (timeLeftMs(context) < 2 * pollMs)
      return {
        failed: {
          code: 'STEP_FAILED',
          step,
          message: `${buildRejoinUnitName(resource)} did not stop: ${describeProgramExit(answer)}`,
        },
      };
    await sleep(pollMs);
  }
  removeRejoinJobRecord(resource);
  await writeRejoinProgress(context, undefined);
  return {};
}
