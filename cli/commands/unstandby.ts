// cfha unstandby
import type { Argv } from 'yargs';
import type { CommandContext } from '../context.ts';
import { addRegionCommandOptions } from '../help.ts';

export function addUnstandbyCommand(program: Argv, { terminal, exitWith }: CommandContext): Argv {
  return program.command(
    'unstandby <node>',
    'Start PostgreSQL on a node again after maintenance',
    (command) =>
      addRegionCommandOptions(command)
        .positional('node', { type: 'string', demandOption: true, describe: 'Node whose maintenance is over' })
        .example('$0 unstandby db1 --yes', 'start db1 and wait until it streams'),
    async ({ node, ...options }) => {
      const { performRegionCommand } = await import('../../operate/command-run.ts');
      const { endStandby } = await import('../../operate/standby.ts');
      exitWith(await performRegionCommand(endStandby(node), options, terminal()));
    },
  );
}
