// cfha check
import type { Argv } from 'yargs';
import type { CommandContext } from '../context.ts';
import { formatExitCodes, resourceOption } from '../help.ts';

export function addCheckCommand(program: Argv, { output, exitWith }: CommandContext): Argv {
  return program.command(
    'check [name]',
    'Check one service of the region, or all, as a plugin of Nagios or Icinga',
    (command) =>
      command
        .positional('name', { type: 'string', describe: 'Service; --list names all' })
        .option('warning', {
          alias: 'w',
          type: 'string',
          requiresArg: true,
          describe: 'Range without a warning: 16MB, 80%, 30:',
        })
        .option('critical', {
          alias: 'c',
          type: 'string',
          requiresArg: true,
          describe: 'Range without a critical result',
        })
        .option('list', {
          type: 'boolean',
          default: false,
          describe: 'List the services, their thresholds and the rights they need',
        })
        .option('resource', resourceOption)
        .example('$0 check lag -w 16MB -c 256MB', 'the lag of the standbys, as root on any node')
        .example('$0 check', 'all services, with the worst result as exit code')
        .epilogue(
          formatExitCodes({
            0: 'ok',
            1: 'warning',
            2: 'critical',
            3: 'unknown: also without rights, or for an invalid call',
          }),
        ),
    async ({ name, warning, critical, list, resource }) => {
      const { checkCommand, listServicesCommand } = await import('../../operate/check/command.ts');
      exitWith(list ? listServicesCommand(output) : await checkCommand({ name, warning, critical, resource }, output));
    },
  );
}
