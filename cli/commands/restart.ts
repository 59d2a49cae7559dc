// cfha restart
import type { Argv } from 'yargs';
import type { CommandContext } from '../context.ts';
import { addRegionCommandOptions } from '../help.ts';

export function addRestartCommand(program: Argv, { terminal, exitWith }: CommandContext): Argv {
  return program.command(
    'restart <node>',
    'Restart PostgreSQL in place, for settings that need it; a primary stays the primary',
    (command) =>
      addRegionCommandOptions(command)
        .positional('node', { type: 'string', demandOption: true, describe: 'Node on which PostgreSQL restarts' })
        .example('$0 restart db2', 'show the plan, and ask for confirmation'),
    async ({ node, ...options }) => {
      const { timeOfDayMs } = await import('../../lib/host/clock.ts');
      const { performRegionCommand } = await import('../../operate/command-run.ts');
      const { restartPostgres } = await import('../../operate/restart.ts');
      exitWith(await performRegionCommand(restartPostgres(node, timeOfDayMs()), options, terminal()));
    },
  );
}
