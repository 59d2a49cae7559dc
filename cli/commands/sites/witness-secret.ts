// cfha sites witness-secret
import type { Argv } from 'yargs';
import type { CommandContext } from '../../context.ts';
import { formatExitCodes } from '../../help.ts';
import { getConfigOption } from './config-option.ts';

export function addWitnessSecretCommand(sites: Argv, { terminal, exitWith }: CommandContext): Argv {
  return sites.command(
    'witness-secret <address>',
    'Print the secret of one witness; works on a site only',
    (command) =>
      command
        .positional('address', {
          type: 'string',
          demandOption: true,
          describe: 'Address of the witness, as in witnesses.hosts',
        })
        .example('$0 sites witness-secret 10.77.0.13', 'for the file witnesses.secret on that witness')
        .epilogue(formatExitCodes({ 0: 'printed', 2: 'the address or this host is invalid' })),
    async ({ address, ...options }) => {
      const { witnessSecretCommand } = await import('../../../sites/host-commands.ts');
      exitWith(witnessSecretCommand(address, { config: getConfigOption(options) }, terminal()));
    },
  );
}
