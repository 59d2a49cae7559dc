// cfha standby
import type { Argv } from 'yargs';
import type { CommandContext } from '../context.ts';
import { addRegionCommandOptions } from '../help.ts';

export function addStandbyCommand(program: Argv, { terminal, exitWith }: CommandContext): Argv {
  return program.command(
    'standby <node>',
    'Stop PostgreSQL on a node for maintenance; if the node is the primary, a standby is promoted',
    (command) =>
      addRegionCommandOptions(command)
        .positional('node', { type: 'string', demandOption: true, describe: 'Node to maintain' })
        .example('$0 standby db1', 'show the plan, and ask for confirmation')
        .example('$0 unstandby db1', 'after the maintenance'),
    async ({ node, ...options }) => {
      const { performRegionCommand } = await import('../../operate/command-run.ts');
      const { putIntoStandby } = await import('../../operate/standby.ts');
      exitWith(await performRegionCommand(putIntoStandby(node), options, terminal()));
    },
  );
}
