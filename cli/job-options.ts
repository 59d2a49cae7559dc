// The options and exit codes that `cfha backup`, `cfha maintenance` and `cfha scan` share.
import type { Job, JobInvocation } from '../lib/jobs/job.ts';
import type { CommandContext } from './context.ts';

export const jobOptions = {
  settings: {
    type: 'string',
    requiresArg: true,
    describe: 'Settings file; default: /etc/cfha/jobs.json, which cfha bootstrap writes',
  },
  json: { type: 'boolean', default: false, describe: 'Print each result as one line of JSON' },
} as const;

export const jobExitCodes = { 0: 'done', 1: 'failed or refused', 2: 'invalid option', 130: 'interrupted' } as const;

/** Runs `work` for a command of `cfha backup`, `cfha maintenance` or `cfha scan`, and sets the exit code. */
export async function runJobCommand(
  { output, exitWith }: CommandContext,
  call: JobInvocation,
  work: (job: Job) => Promise<number>,
): Promise<void> {
  const { runJob } = await import('../lib/jobs/job.ts');
  exitWith(await runJob(call, output, work));
}
