// cfha sites witness, and cfha sites witness-secret. A witness is a host without PostgreSQL that votes on which site may accept clients.
import type { Argv } from 'yargs';
import type { CommandContext } from '../../context.ts';
import { formatExitCodes } from '../../help.ts';
import { getConfigOption } from './config-option.ts';

export function addWitnessCommands(sites: Argv, context: CommandContext): Argv {
  const all = sites.command('witness', 'Manage a witness, which votes on which site may accept clients', (witness) =>
    addWitnessActions(witness, context)
      .example(`$0 sites ${installExample}`, 'on a site: set up that witness')
      .demandCommand(1, 'a command is missing'),
  );
  return addWitnessSecretCommand(all, context);
}

const installExample = 'witness file 10.77.0.13 | ssh root@10.77.0.13 cfha sites witness install';
const addressArgument = {
  type: 'string',
  demandOption: true,
  describe: 'Address of the witness, as in witnesses.hosts',
} as const;
const printExitCodesHelp = formatExitCodes({ 0: 'printed', 2: 'the address or this host is invalid' });
const loadWitnessCommands = () => import('../../../sites/witness/commands.ts');

function addWitnessActions(witness: Argv, { terminal, exitWith }: CommandContext): Argv {
  return witness
    .command(
      'file <address>',
      'Print the configuration file of one witness, with its secret, as JSON; works on a site only',
      (command) =>
        command
          .positional('address', addressArgument)
          .example(`$0 sites ${installExample}`, 'set up that witness')
          .epilogue(printExitCodesHelp),
      async ({ address, ...options }) => {
        const { printWitnessCommand } = await import('../../../sites/host-commands.ts');
        exitWith(printWitnessCommand(address, { part: 'file', config: getConfigOption(options) }, terminal()));
      },
    )
    .command(
      'install',
      'Make this host a witness, from the file on standard input; a second run updates the witness',
      (command) =>
        command
          .example('$0 sites witness install < witness.json', 'with the output of cfha sites witness file')
          .epilogue(formatExitCodes({ 0: 'the witness listens', 1: 'failed', 2: 'refused; nothing was changed' })),
      async () => exitWith(await (await loadWitnessCommands()).installWitnessCommand(terminal())),
    )
    .command(
      'remove',
      'Remove the unit and the file of this witness; the saved state of its last vote (epoch) stays',
      (command) =>
        command
          .option('yes', { type: 'boolean', default: false, describe: 'Do not ask for confirmation' })
          .example('$0 sites witness remove', 'show the consequences, and ask for confirmation')
          .epilogue(formatExitCodes({ 0: 'done', 1: 'failed', 2: 'refused; nothing was changed' })),
      async ({ yes }) => exitWith(await (await loadWitnessCommands()).removeWitnessCommand(yes, terminal())),
    )
    .command(
      'run',
      'Run the service of this witness, which votes on which site may accept clients',
      (command) => command.example('$0 sites witness run', 'the call in the systemd unit'),
      async () => exitWith(await (await loadWitnessCommands()).runWitnessCommand(terminal())),
    );
}

function addWitnessSecretCommand(sites: Argv, { terminal, exitWith }: CommandContext): Argv {
  return sites.command(
    'witness-secret <address>',
    'Print the secret of one witness; works on a site only',
    (command) =>
      command
        .positional('address', addressArgument)
        .example('$0 sites witness-secret 10.77.0.13', 'for the file witnesses.secret on that witness')
        .epilogue(printExitCodesHelp),
    async ({ address, ...options }) => {
      const { printWitnessCommand } = await import('../../../sites/host-commands.ts');
      exitWith(printWitnessCommand(address, { part: 'secret', config: getConfigOption(options) }, terminal()));
    },
  );
}
