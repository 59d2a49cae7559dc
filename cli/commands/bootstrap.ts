// cfha bootstrap and cfha sites bootstrap
import type { Argv } from 'yargs';
import type { CommandContext } from '../context.ts';
import { formatExitCodes, planOptions } from '../help.ts';

const buildRemoveForeignOption = (file: string) =>
  ({
    type: 'boolean',
    default: false,
    describe: `Remove PostgreSQL settings and pg_hba.conf lines that are not in the ${file}; keep a copy of each file`,
  }) as const;

export function addBootstrapCommand(program: Argv, { terminal, exitWith }: CommandContext): Argv {
  return program.command(
    'bootstrap <file>',
    'Build a region from a region file, or resume an interrupted run',
    (command) =>
      command
        .positional('file', { type: 'string', demandOption: true, describe: 'Region file (YAML)' })
        .option('plan', planOptions.plan)
        .option('check', {
          type: 'boolean',
          default: false,
          describe: 'Print the differences between the region and its file, and change nothing',
        })
        .option('restart', {
          type: 'boolean',
          default: false,
          describe: 'Allow a restart of PostgreSQL and of the virtual IP',
        })
        .option('switchover', {
          type: 'boolean',
          default: false,
          describe: 'For settings that need a restart: restart the standbys, then switch over',
        })
        .option('remove-foreign', buildRemoveForeignOption('region file'))
        .option('replace', {
          type: 'string',
          requiresArg: true,
          describe: 'Lost node to replace by a new machine with the same name and address',
        })
        .option('accept', planOptions.accept)
        .option('json', planOptions.json)
        .example('$0 bootstrap region.yaml --plan', 'see the steps')
        .example('$0 bootstrap region.yaml', 'build the region; after an interruption, run the command again')
        .example('$0 bootstrap region.yaml --check', 'compare a running region with its file')
        .example('$0 bootstrap region.yaml --replace db2', 'db2 is lost for good, and a new machine takes its place')
        .epilogue(
          formatExitCodes({
            0: 'done',
            1: 'failed',
            2: 'invalid region file or failed preflight; nothing was changed, but packages may have been installed',
            3: 'the region differs from its file: --check has found a difference, or a change waits for --restart',
            130: 'interrupted',
          }),
        ),
    async ({ file, plan, check, restart, switchover, removeForeign, json, accept, replace }) => {
      const { bootstrapCommand } = await import('../../bootstrap/command.ts');
      exitWith(
        await bootstrapCommand(
          { file, plan, check, restart, switchover, removeForeign, json, accept, replace },
          terminal(),
        ),
      );
    },
  );
}

export function addSitesBootstrapCommand(sites: Argv, { terminal, exitWith }: CommandContext): Argv {
  return sites.command(
    'bootstrap <file>',
    'Build a pair of sites and its witnesses from a sites file, or resume an interrupted run',
    (command) =>
      command
        .positional('file', { type: 'string', demandOption: true, describe: 'Sites file (YAML)' })
        .option('plan', planOptions.plan)
        .option('check', {
          type: 'boolean',
          default: false,
          describe: 'Print the differences between the pair and its file, and change nothing',
        })
        .option('remove-foreign', buildRemoveForeignOption('sites file'))
        .option('accept', planOptions.accept)
        .option('json', planOptions.json)
        .example('$0 sites bootstrap sites.yaml --plan', 'see the steps')
        .example('$0 sites bootstrap sites.yaml', 'build the pair; after an interruption, run the command again')
        .example('$0 sites bootstrap sites.yaml --check', 'compare a running pair with its file')
        .epilogue(
          formatExitCodes({
            0: 'done',
            1: 'failed',
            2: 'invalid sites file or failed preflight; nothing was changed, but packages may have been installed',
            3: 'the pair differs from its file: --check has found a difference, or a setting waits for a restart',
            130: 'interrupted',
          }),
        ),
    async ({ file, plan, check, removeForeign, json, accept }) => {
      const { bootstrapCommand } = await import('../../bootstrap/command.ts');
      const { bootstrapPair } = await import('../../sites/bootstrap/run.ts');
      const options = { file, plan, check, restart: false, removeForeign, json, accept };
      exitWith(await bootstrapCommand(options, terminal(), bootstrapPair));
    },
  );
}
