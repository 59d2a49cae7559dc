// cfha migrate
import type { Argv } from 'yargs';
import type { CommandContext } from '../context.ts';
import { formatExitCodes } from '../help.ts';

export function addMigrateCommand(program: Argv, { terminal, exitWith }: CommandContext): Argv {
  return program.command(
    'migrate <resource>',
    'Replace the resource agent ocf:heartbeat:pgsql by ocf:custom:cfpgsql, or back, while PostgreSQL runs',
    (command) =>
      command
        .positional('resource', {
          type: 'string',
          demandOption: true,
          describe: 'ID of the PostgreSQL resource (not of its clone)',
        })
        .option('back', { type: 'boolean', default: false, describe: 'Replace cfpgsql by pgsql' })
        .option('plan', { type: 'boolean', default: false, describe: 'Print the steps and change nothing' })
        .option('yes', { type: 'boolean', default: false, describe: 'Perform the steps' })
        .option('configuration', {
          type: 'string',
          requiresArg: true,
          hidden: true,
          describe: 'Directory with the CIB files of cfha adopt',
        })
        .example('$0 migrate postgresql --plan', 'see the steps')
        .example('$0 migrate postgresql --yes', 'on one node of the region, as root')
        .epilogue(
          formatExitCodes({
            0: 'done, or nothing to do',
            1: 'failed; the old agent is in place again, or the message asks you to run the command again',
            2: 'refused; nothing was changed',
          }),
        ),
    async ({ resource, back, plan, yes, configuration }) => {
      const { migrateCommand } = await import('../../operate/migration/command.ts');
      exitWith(await migrateCommand({ resource, back, plan, yes, configuration }, terminal()));
    },
  );
}
