// cfha adopt
import type { Argv } from 'yargs';
import type { CommandContext } from '../context.ts';
import { formatExitCodes, planOptions } from '../help.ts';

export function addAdoptCommand(program: Argv, { terminal, exitWith }: CommandContext): Argv {
  return program.command(
    'adopt <file>',
    'Take over a running cluster that was built by hand, while its clients keep writing',
    (command) =>
      command
        .positional('file', {
          type: 'string',
          demandOption: true,
          describe: 'Region file of the cluster, written by cfha init --from-cluster',
        })
        .option('plan', planOptions.plan)
        .option('restart', {
          type: 'boolean',
          default: false,
          describe: 'Allow a restart of PostgreSQL for settings that need one',
        })
        .option('release', {
          type: 'boolean',
          default: false,
          describe: 'Restore Pacemaker’s configuration from before the adoption',
        })
        .option('accept', planOptions.accept)
        .option('json', planOptions.json)
        .example('$0 init --from-cluster -o region.yaml', 'describe the running cluster; on a node, as root')
        .example('$0 adopt region.yaml --plan', 'see the differences and the steps')
        .example('$0 adopt region.yaml', 'take over the cluster; after an interruption, run the command again')
        .example('$0 adopt region.yaml --release', 'restore the cluster’s configuration from before cfha adopt')
        .epilogue(
          formatExitCodes({
            0: 'done',
            1: 'failed',
            2: 'invalid region file or failed preflight; nothing was changed, but packages may have been installed',
            3: 'done, and some settings wait for a restart of PostgreSQL',
            130: 'interrupted',
          }),
        ),
    async ({ file, plan, restart, release, json, accept }) => {
      const { bootstrapCommand } = await import('../../bootstrap/command.ts');
      const adoption = release ? 'release' : 'adopt';
      const options = { file, plan, restart, json, accept, adoption, check: false, removeForeign: false } as const;
      exitWith(await bootstrapCommand(options, terminal()));
    },
  );
}
