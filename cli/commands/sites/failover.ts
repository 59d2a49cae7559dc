// cfha sites failover
import type { Argv } from 'yargs';
import type { CommandContext } from '../../context.ts';
import { formatExitCodes } from '../../help.ts';
import { getConfigOption } from './config-option.ts';

export function addFailoverCommand(sites: Argv, { terminal, exitWith }: CommandContext): Argv {
  return sites.command(
    'failover',
    'Make this standby the primary if the other site is lost and no automatic failover happens',
    (command) =>
      command
        .option('accept-loss', {
          type: 'boolean',
          default: false,
          describe: 'Promote this site even if it has not replicated from the last primary',
        })
        .option('yes', { type: 'boolean', default: false, describe: 'Do not ask for confirmation' })
        .example('$0 sites failover', 'on the first site, if the second is lost before the failback')
        .epilogue(formatExitCodes({ 0: 'this site is the primary', 1: 'failed', 2: 'refused; nothing was changed' })),
    async ({ yes, acceptLoss, ...options }) => {
      const { failoverCommand } = await import('../../../sites/role-commands.ts');
      exitWith(await failoverCommand({ yes, acceptLoss, config: getConfigOption(options) }, terminal()));
    },
  );
}
