// Parts of the help that several commands share.
import type { Argv } from 'yargs';

export const programSummary = 'PostgreSQL high availability on two to five servers, with Pacemaker and Corosync';

/** Returns the table of exit codes at the end of a command's help. */
export function formatExitCodes(meanings: Readonly<Record<number, string>>): string {
  const rows = Object.entries(meanings).map(([code, meaning]) => `  ${code}\t  ${meaning}`);
  return ['Exit codes:', ...rows].join('\n');
}

/** The options that `cfha bootstrap`, `cfha adopt` and `cfha upgrade` share, because these commands perform the steps of a plan. */
export const planOptions = {
  plan: { type: 'boolean', default: false, describe: 'Print the steps and change nothing' },
  accept: {
    type: 'array',
    string: true,
    requiresArg: true,
    default: [],
    describe: 'Codes of preflight warnings to accept, or of notes to hide',
  },
  json: { type: 'boolean', default: false, describe: 'Print JSON lines' },
} as const;

export const resourceOption = {
  type: 'string',
  requiresArg: true,
  describe: 'ID of the PostgreSQL resource; required if the cluster has several',
} as const;

/** Adds the options and exit codes that are common to all commands that change a running region. */
export function addRegionCommandOptions<T>(command: Argv<T>) {
  return command
    .option('resource', resourceOption)
    .option('yes', { type: 'boolean', default: false, describe: 'Do not ask for confirmation' })
    .option('json', { type: 'boolean', default: false, describe: 'Print JSON lines' })
    .epilogue(
      formatExitCodes({
        0: 'done, or nothing to do',
        1: 'failed, or not finished in time',
        2: 'refused; nothing was changed',
        130: 'interrupted',
      }),
    );
}

/** Adds the region file, the options and the exit codes of `cfha update` and `cfha backup restore-region`. */
export function addUpdateAndRestoreOptions<T>(command: Argv<T>) {
  return command
    .positional('file', {
      type: 'string',
      demandOption: true,
      describe: 'Region file, whose nodes are reached over ssh',
    })
    .option('back', {
      type: 'boolean',
      describe: 'Roll back to the data from before the upgrade or restore; the region loses all later commits',
    })
    .option('accept', {
      type: 'boolean',
      conflicts: 'back',
      describe: 'Remove the data from before the upgrade or restore; after that, --back is impossible',
    })
    .option('yes', { type: 'boolean', default: false, describe: 'Do not ask for confirmation' })
    .options({ plan: planOptions.plan, json: planOptions.json })
    .epilogue(
      formatExitCodes({
        0: 'done',
        1: 'a step has failed; run the same command again to continue',
        2: 'refused; nothing was changed',
        130: 'interrupted; run the same command again to continue',
      }),
    );
}
