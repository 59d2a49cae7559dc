// The options and exit codes that `cfha backup`, `cfha maintain-tables`, `cfha scan` and other unattended commands
// share.
import type { Job, JobInvocation } from '../../lib/jobs/job.ts';
import type { CommandContext } from '../context.ts';
import { planOptions } from './shared.ts';
import { declareSwitch, declareText } from './values.ts';

export const jobOptions = {
  settings: declareText('Settings file; default: /etc/cfha/jobs.json, which cfha bootstrap writes'),
  json: declareSwitch('Print each result as one line of JSON'),
} as const;

/** The options of a change that timers and scripts make. */
export const unattendedOptions = {
  plan: planOptions.plan,
  yes: planOptions.yes,
  json: jobOptions.json,
} as const;

export const jobChangeOptions = { ...jobOptions, ...unattendedOptions } as const;

/** The primary of a pair runs every job, because only its archive is sure to have the newest WAL. */
export const onServingSite = { takes: 'all options', prefers: 'primary' } as const;

export const jobExitCodes = { 0: 'done', 1: 'failed or refused', 2: 'invalid option', 130: 'interrupted' } as const;

/** Runs `work` for a command of `cfha backup`, `cfha maintain-tables` or `cfha scan`, and returns the exit code. */
export async function runJobCommand(
  { output }: CommandContext,
  call: JobInvocation,
  work: (job: Job) => Promise<number>,
): Promise<number> {
  const { runJob } = await import('../../lib/jobs/job.ts');
  return runJob(call, output, work);
}
