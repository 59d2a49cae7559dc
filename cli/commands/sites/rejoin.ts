// cfha sites rejoin
import type { Argv } from 'yargs';
import type { CommandContext } from '../../context.ts';
import { formatExitCodes } from '../../help.ts';
import { getConfigOption } from './config-option.ts';

export function addRejoinCommand(sites: Argv, { terminal, exitWith }: CommandContext): Argv {
  return sites.command(
    'rejoin',
    'Make this site a standby of the other again: by rewind if possible, otherwise by a new base backup',
    (command) =>
      command
        .option('clone', {
          type: 'boolean',
          default: false,
          describe: 'Replace the data by a base backup, even if a rewind is possible',
        })
        .option('yes', { type: 'boolean', default: false, describe: 'Do not ask for confirmation' })
        .example(
          '$0 sites rejoin',
          'on a site that is up again; to make that site the primary, run cfha sites switchover',
        )
        .epilogue(
          formatExitCodes({
            0: 'this site is a standby of the other site',
            1: 'failed',
            2: 'refused; nothing was changed',
          }),
        ),
    async ({ clone, yes, ...options }) => {
      const { rejoinCommand } = await import('../../../sites/role-commands.ts');
      exitWith(await rejoinCommand({ clone, yes, config: getConfigOption(options) }, terminal()));
    },
  );
}
