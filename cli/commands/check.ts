// cfha check
import type { Argv } from 'yargs';
import type { CommandContext } from '../context.ts';
import { formatExitCodes, resourceOption } from '../help.ts';

export function addCheckCommand(program: Argv, { output, exitWith }: CommandContext): Argv {
  return program.command(
    'check [name]',
    'Run one or all checks of the region, as a Nagios or Icinga plugin',
    (command) =>
      command
        .positional('name', { type: 'string', describe: 'Check to run (a Nagios service); --list prints the names' })
        .option('warning', {
          alias: 'w',
          defaultDescription: 'that of the check',
          type: 'string',
          requiresArg: true,
          describe: 'Warn outside this Nagios range: 16MB, 80%, 30:',
        })
        .option('critical', {
          alias: 'c',
          defaultDescription: 'that of the check',
          type: 'string',
          requiresArg: true,
          describe: 'Report critical outside this Nagios range',
        })
        .option('list', {
          type: 'boolean',
          default: false,
          describe: 'List the checks, their thresholds and the privileges they need',
        })
        .option('resource', resourceOption)
        .example('$0 check lag -w 16MB -c 256MB', 'the lag of the standbys, as root on any node')
        .example('$0 check', 'all checks, with the worst result as exit code')
        .epilogue(
          formatExitCodes({
            0: 'ok',
            1: 'warning',
            2: 'critical',
            3: 'unknown, missing privileges, or invalid call',
          }),
        ),
    async ({ name, warning, critical, list, resource }) => {
      const { checkCommand, listServicesCommand } = await import('../../operate/check/command.ts');
      exitWith(list ? listServicesCommand(output) : await checkCommand({ name, warning, critical, resource }, output));
    },
  );
}
