// cfha unlock
import type { Argv } from 'yargs';
import type { CommandContext } from '../context.ts';
import { addRegionCommandOptions } from '../help.ts';

export function addUnlockCommand(program: Argv, { terminal, exitWith }: CommandContext): Argv {
  return program.command(
    'unlock <node>',
    'Start a former primary that PGSQL.lock keeps stopped; show the WAL that this node would lose',
    (command) =>
      addRegionCommandOptions(command)
        .positional('node', { type: 'string', demandOption: true, describe: 'Former primary to start' })
        .option('accept-loss', {
          type: 'string',
          requiresArg: true,
          describe: 'Bytes of WAL to discard: exactly the number that cfha unlock prints',
        })
        .example('$0 unlock db1', 'show the WAL that only db1 has')
        .example('$0 unlock db1 --accept-loss 1024 --yes', 'discard exactly 1024 bytes and wait until db1 streams'),
    async ({ node, acceptLoss, ...options }) => {
      if (acceptLoss !== undefined && !/^[1-9]\d{0,17}$/.test(acceptLoss)) {
        terminal().err(
          `cfha: --accept-loss ${acceptLoss} is not a number of bytes. To see the number: cfha unlock ${node}\n`,
        );
        return exitWith(2);
      }
      const { performRegionCommand } = await import('../../operate/command-run.ts');
      const { unlockNode } = await import('../../operate/unlock.ts');
      exitWith(await performRegionCommand(unlockNode(node, acceptLoss), options, terminal()));
    },
  );
}
