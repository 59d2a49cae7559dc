// cfha sites status
import type { Argv } from 'yargs';
import { ownStatusVariable } from '../../../sites/paths.ts';
import type { CommandContext } from '../../context.ts';
import { formatExitCodes } from '../../help.ts';
import { getConfigOption } from './config-option.ts';

export function addStatusCommand(sites: Argv, { terminal, output, environment, exitWith }: CommandContext): Argv {
  return sites.command(
    'status',
    'Show both sites: whether clients can write, the lag of the standby, and what to repair',
    (command) =>
      command
        .option('json', { type: 'boolean', default: false, describe: 'Print one JSON object' })
        .option('both', {
          type: 'boolean',
          default: false,
          describe: 'Ask both sites, over ssh; the default on a host that is no site',
        })
        .option('record', {
          type: 'boolean',
          default: false,
          describe: 'Write the status to a file every few seconds, for cfha serve (used by cfha-site-status.service)',
        })
        .example('$0 sites status', 'on either site, as root')
        .example('$0 sites status --config global.yaml', 'on any host that reaches both sites by ssh')
        .epilogue(
          formatExitCodes({
            0: 'healthy',
            1: 'the state could not be read',
            2: 'the file or this host is invalid',
            3: 'writable, but a failover would fail',
            4: 'not writable',
          }),
        ),
    async ({ json, both, record, ...options }) => {
      if (record) {
        const { recordStatusCommand } = await import('../../../sites/status/recorder.ts');
        return exitWith(await recordStatusCommand(output));
      }
      const { statusCommand } = await import('../../../sites/status/command.ts');
      const isOwnStatusOnly = environment[ownStatusVariable] !== undefined;
      exitWith(await statusCommand({ json, both, isOwnStatusOnly, config: getConfigOption(options) }, terminal()));
    },
  );
}
