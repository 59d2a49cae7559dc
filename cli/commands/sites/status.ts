// cfha sites status
import type { Argv } from 'yargs';
import type { CommandContext } from '../../context.ts';
import { formatExitCodes } from '../../help.ts';
import { getConfigOption } from './config-option.ts';

export function addStatusCommand(sites: Argv, { terminal, exitWith }: CommandContext): Argv {
  return sites.command(
    'status',
    'Show both sites: whether clients can write, the lag of the standby, and what to repair',
    (command) =>
      command
        .option('json', { type: 'boolean', default: false, describe: 'Print one JSON object' })
        .example('$0 sites status', 'on either site, as root')
        .epilogue(
          formatExitCodes({
            0: 'healthy',
            1: 'the state could not be read',
            2: 'the file or this host is invalid',
            3: 'writable, but a failover would fail',
            4: 'not writable',
          }),
        ),
    async ({ json, ...options }) => {
      const { statusCommand } = await import('../../../sites/host-commands.ts');
      exitWith(await statusCommand({ json, config: getConfigOption(options) }, terminal()));
    },
  );
}
