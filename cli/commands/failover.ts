// cfha failover
import type { Argv } from 'yargs';
import type { CommandContext } from '../context.ts';
import { addRegionCommandOptions } from '../help.ts';

export function addFailoverCommand(program: Argv, { terminal, exitWith }: CommandContext): Argv {
  return program.command(
    'failover',
    'Promote a node while the region has no primary',
    (command) =>
      addRegionCommandOptions(command)
        .option('to', { type: 'string', requiresArg: true, demandOption: true, describe: 'Node to promote' })
        .option('accept-loss', {
          type: 'string',
          requiresArg: true,
          describe: 'Bytes of WAL that may be lost; "all" also promotes a node that is marked as out of date',
        })
        .example('$0 failover --to db2', 'show what may be lost, and ask for confirmation')
        .example('$0 failover --to db2 --accept-loss all --yes', 'promote db2 with the data that it has'),
    async ({ to, acceptLoss, ...options }) => {
      if (acceptLoss !== undefined && !/^(all|[1-9]\d{0,17})$/.test(acceptLoss)) {
        terminal().err(
          `cfha: --accept-loss ${acceptLoss} is neither a number of bytes nor "all". To see the possible loss: cfha failover --to ${to}\n`,
        );
        return exitWith(2);
      }
      const { performRegionCommand } = await import('../../operate/command-run.ts');
      const { promoteWithoutPrimary } = await import('../../operate/failover.ts');
      exitWith(await performRegionCommand(promoteWithoutPrimary(to, acceptLoss), options, terminal()));
    },
  );
}
