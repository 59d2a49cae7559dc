// cfha wal prune
import type { Argv } from 'yargs';
import type { CommandContext } from '../../context.ts';
import { formatExitCodes } from '../../help.ts';
import { declareDuration } from '../../option-values.ts';
import { dataOption, directoryOption, jsonOption } from './options.ts';

export function addPruneCommand(wal: Argv, { terminal, exitWith }: CommandContext): Argv {
  return wal.command(
    'prune',
    'Remove old files that no server and no base backup needs; works on the primary only',
    (command) =>
      command
        .option('keep-days', {
          ...declareDuration('keep-days', 'days'),
          describe: 'Minimum age in days of a file to remove; default: from /etc/cfha/wal.conf, otherwise 3',
        })
        .option('dry-run', { type: 'boolean', default: false, describe: 'Print the files and remove none' })
        .options({ directory: directoryOption, data: dataOption, json: jsonOption })
        .example('$0 wal prune --dry-run', 'see the files to remove, and why the other files stay')
        .epilogue(
          formatExitCodes({ 0: 'done, or this node is not the primary', 1: 'failed or refused', 2: 'invalid option' }),
        ),
    async ({ keepDays, dryRun, directory, data, json }) => {
      if (keepDays !== undefined && !(Number.isInteger(keepDays) && keepDays > 0)) {
        terminal().err('cfha: --keep-days must be a whole number of days, at least 1. See cfha wal prune --help\n');
        return exitWith(2);
      }
      const { walPruneCommand } = await import('../../../wal/administration.ts');
      exitWith(await walPruneCommand({ keepDays, dryRun, directory, data, json }, terminal()));
    },
  );
}
