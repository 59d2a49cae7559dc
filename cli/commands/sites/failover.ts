// cfha sites failover, and cfha sites confirm-off
import type { Argv } from 'yargs';
import type { CommandContext } from '../../context.ts';
import { formatExitCodes } from '../../help.ts';
import { getConfigOption } from './config-option.ts';

const addFailoverOptions = (command: Argv) =>
  command
    .option('accept-loss', {
      type: 'boolean',
      default: false,
      describe: 'Promote this site even if the other site may have WAL that this site lacks',
    })
    .option('yes', { type: 'boolean', default: false, describe: 'Do not ask for confirmation' })
    .epilogue(formatExitCodes({ 0: 'this site is the primary', 1: 'failed', 2: 'refused; nothing was changed' }));

export function addFailoverCommand(sites: Argv, context: CommandContext): Argv {
  const { terminal, exitWith } = context;
  const all = sites.command(
    'failover',
    'Make this standby the primary if the other site is lost and no automatic failover happens',
    (command) =>
      addFailoverOptions(command).example(
        '$0 sites failover',
        'on the first site, if the second site has taken over and is then lost',
      ),
    async ({ yes, acceptLoss, ...options }) => {
      const { failoverCommand } = await import('../../../sites/role-commands.ts');
      exitWith(await failoverCommand({ yes, acceptLoss, config: getConfigOption(options) }, terminal()));
    },
  );
  return addConfirmOffCommand(all, context);
}

function addConfirmOffCommand(sites: Argv, { terminal, exitWith }: CommandContext): Argv {
  return sites.command(
    'confirm-off <host>',
    'Confirm that the other site is switched off, and make this site the primary; refuses if the other site still seems to run',
    (command) =>
      addFailoverOptions(command)
        .positional('host', {
          type: 'string',
          demandOption: true,
          describe: 'Name of the other site, as in global.yaml',
        })
        .example('$0 sites confirm-off db1', 'on db2, after you have switched db1 off'),
    async ({ host, yes, acceptLoss, ...options }) => {
      const { confirmOffCommand } = await import('../../../sites/role-commands.ts');
      exitWith(await confirmOffCommand({ host, yes, acceptLoss, config: getConfigOption(options) }, terminal()));
    },
  );
}
