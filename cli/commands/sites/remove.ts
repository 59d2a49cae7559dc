// cfha sites remove
import type { Argv } from 'yargs';
import type { CommandContext } from '../../context.ts';
import { formatExitCodes } from '../../help.ts';
import { getConfigOption } from './config-option.ts';

export function addRemoveCommand(sites: Argv, { terminal, exitWith }: CommandContext): Argv {
  return sites.command(
    'remove',
    'Remove the units and files of cfha sites install from this host; PostgreSQL and its data stay',
    (command) =>
      command
        .option('yes', { type: 'boolean', default: false, describe: 'Do not ask for confirmation' })
        .example('$0 sites remove', 'show the consequences, and ask for confirmation')
        .epilogue(
          formatExitCodes({ 0: 'done', 1: 'failed, or not everything was removed', 2: 'refused; nothing was changed' }),
        ),
    async ({ yes, ...options }) => {
      const { removeCommand } = await import('../../../sites/host-commands.ts');
      exitWith(await removeCommand({ yes, config: getConfigOption(options) }, terminal()));
    },
  );
}
