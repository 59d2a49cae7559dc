// cfha update
import type { Argv } from 'yargs';
import { parseAddedSettings } from '../../backup/rules/added-settings.ts';
import type { CommandContext } from '../context.ts';
import { addUpdateAndRestoreOptions } from '../help.ts';

export function addUpdateCommand(program: Argv, { terminal, exitWith }: CommandContext): Argv {
  return program.command(
    'update <file>',
    'Update the nodes one after the other; with a higher postgres.version, upgrade to that major version',
    (command) =>
      addUpdateAndRestoreOptions(command)
        .option('command', {
          type: 'string',
          requiresArg: true,
          defaultDescription: 'none',
          describe: 'Shell command that root runs on each node while that node is out of the cluster',
        })
        .option('reboot', { type: 'boolean', describe: 'Reboot each node after the command' })
        .option('switch-back', { type: 'boolean', describe: 'Switch back to the original primary at the end' })
        .option('dry-run', {
          type: 'boolean',
          conflicts: ['back', 'accept'],
          describe: 'Try the major upgrade on a copy of a standby, while clients keep working',
        })
        .option('set', {
          type: 'string',
          array: true,
          nargs: 1,
          requiresArg: true,
          coerce: parseAddedSettings,
          conflicts: ['back', 'accept'],
          describe: 'NAME=VALUE: a setting of PostgreSQL for the servers that pg_upgrade starts; may be repeated',
        })
        .example(
          '$0 update region.yaml --command "dnf -y upgrade" --reboot',
          'the operating system, and the minor version of PostgreSQL',
        )
        .example('$0 update region.yaml --dry-run', 'after raising postgres.version'),
    async ({ set: settings, ...options }) =>
      exitWith(await (await import('../../update/command.ts')).procedureCommand({ ...options, settings }, terminal())),
  );
}
