// cfha rejoin
import type { Argv } from 'yargs';
import type { CommandContext } from '../context.ts';
import { addRegionCommandOptions } from '../help.ts';

export function addRejoinCommand(program: Argv, { terminal, exitWith }: CommandContext): Argv {
  return program.command(
    'rejoin <node>',
    'Make a node a standby again: by rewind if possible, otherwise by a new base backup',
    (command) =>
      addRegionCommandOptions(command)
        .positional('node', { type: 'string', demandOption: true, describe: 'Node that becomes a standby' })
        .option('rewind', { type: 'boolean', default: false, describe: 'Rewind only; fail if that is impossible' })
        .option('clone', {
          type: 'boolean',
          default: false,
          describe: 'Replace the data by a base backup, even if a rewind is possible',
        })
        .example('$0 rejoin db1', 'show the plan and the data that would be lost, and ask for confirmation')
        .example('$0 rejoin db1 --clone --yes', 'clone db1 and wait until it streams'),
    async ({ node, rewind, clone, ...options }) => {
      if (rewind && clone) {
        terminal().err(
          `cfha: --rewind and --clone exclude each other. To rewind if possible, otherwise clone: cfha rejoin ${node}\n`,
        );
        return exitWith(2);
      }
      const way = rewind ? 'rewind' : clone ? 'clone' : undefined;
      const { calculateConstraintExpiry, performRegionCommand } = await import('../../operate/command-run.ts');
      const { rejoinNode } = await import('../../operate/rejoin.ts');
      exitWith(
        await performRegionCommand(
          rejoinNode({ name: node, way, until: calculateConstraintExpiry() }),
          options,
          terminal(),
        ),
      );
    },
  );
}
