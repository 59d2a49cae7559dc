// Starts a command of `cfha backup`, on a node of a region or on a site of a pair.
import { runJobCommand } from '../../options/job.ts';

/** Like `runJobCommand`, but on a site of a pair the default settings come from the pair's configuration. */
export const runBackupCommand: typeof runJobCommand = async (context, call, work) => {
  const { readBackupHost } = await import('../../../sites/archive/job-host.ts');
  return runJobCommand(context, { ...call, readDefaults: readBackupHost }, work);
};
