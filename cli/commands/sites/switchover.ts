// cfha sites switchover
import type { Argv } from 'yargs';
import type { CommandContext } from '../../context.ts';
import { formatExitCodes } from '../../help.ts';
import { getConfigOption } from './config-option.ts';

export function addSwitchoverCommand(sites: Argv, { terminal, exitWith }: CommandContext): Argv {
  return sites.command(
    'switchover',
    'Make this standby the primary with all WAL, and the primary its standby',
    (command) =>
      command
        .option('yes', { type: 'boolean', default: false, describe: 'Do not ask for confirmation' })
        .example('$0 sites switchover', 'on the standby, as root')
        .epilogue(
          formatExitCodes({
            0: 'done',
            1: 'failed; cfha sites status shows the primary',
            2: 'refused; nothing was changed',
          }),
        ),
    async ({ yes, ...options }) => {
      const { switchoverCommand } = await import('../../../sites/role-commands.ts');
      exitWith(await switchoverCommand({ yes, config: getConfigOption(options) }, terminal()));
    },
  );
}
