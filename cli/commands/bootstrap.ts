// cfha bootstrap and cfha sites bootstrap
import { declareCommand } from '../declaration.ts';
import { planOptions, regionFilePositional } from '../options/shared.ts';
import { declareSwitch, declareText } from '../options/values.ts';

const buildRemoveForeignOption = (file: string) =>
  declareSwitch(
    `Remove PostgreSQL settings and pg_hba.conf lines that are not in the ${file}; keep a copy of each file`,
  );

export const bootstrapDeclaration = declareCommand({
  word: 'bootstrap',
  summary: 'Build a region from a region file, or resume an interrupted run',
  group: 'build',
  target: 'region',
  effect: 'changes data',
  positionals: { file: regionFilePositional },
  options: {
    check: declareSwitch('Print the differences between the region and its file, and change nothing'),
    restart: declareSwitch('Allow a restart of PostgreSQL and of the virtual IP'),
    switchover: declareSwitch('For settings that need a restart: restart the standbys, then switch over'),
    'remove-foreign': buildRemoveForeignOption('region file'),
    replace: declareText('Lost node to replace by a new machine with the same name and address'),
    remove: {
      type: 'array',
      string: true,
      requiresArg: true,
      default: [],
      describe: 'Node to remove, which the file no longer has: NODE or NODE=ADDRESS; it keeps its data',
    },
    ...planOptions,
  },
  examples: [
    ['cfha bootstrap region.yaml --plan', 'see what would change'],
    ['cfha bootstrap region.yaml --plan --verbose', 'also see each command'],
    ['cfha bootstrap region.yaml', 'build the region; after an interruption, run the command again'],
    ['cfha bootstrap region.yaml --check', 'compare a running region with its file'],
    ['cfha bootstrap region.yaml --replace db2', 'db2 is lost for good, and a new machine takes its place'],
    ['cfha bootstrap region.yaml --remove db1 --remove db2', 'move the region to the new nodes in the file'],
  ],
  exitCodes: {
    0: 'done',
    1: 'failed',
    2: 'invalid region file or failed preflight; nothing was changed, but packages may have been installed',
    3: 'the region differs from its file: --check has found a difference, or a change waits for --restart',
    130: 'interrupted',
  },
  run: async (
    { file, plan, check, restart, switchover, removeForeign, json, verbose, accept, replace, remove },
    { terminal },
  ) => {
    const { bootstrapCommand } = await import('../../bootstrap/command.ts');
    const { changeNodes } = await import('../../bootstrap/nodes/run.ts');
    return bootstrapCommand(
      { file, plan, check, restart, switchover, removeForeign, json, verbose, accept, replace, remove, changeNodes },
      terminal(),
    );
  },
});

export const sitesBootstrapDeclaration = declareCommand({
  word: 'bootstrap',
  summary: 'Build a pair of sites and its witnesses from a sites file, or resume an interrupted run',
  group: 'build',
  target: 'pair',
  effect: 'changes data',
  positionals: { file: { type: 'string', demandOption: true, describe: 'Sites file (YAML)' } },
  options: {
    check: declareSwitch('Print the differences between the pair and its file, and change nothing'),
    'remove-foreign': buildRemoveForeignOption('sites file'),
    ...planOptions,
  },
  examples: [
    ['cfha sites bootstrap sites.yaml --plan', 'see the steps'],
    ['cfha sites bootstrap sites.yaml', 'build the pair; after an interruption, run the command again'],
    ['cfha sites bootstrap sites.yaml --check', 'compare a running pair with its file'],
  ],
  exitCodes: {
    0: 'done',
    1: 'failed',
    2: 'invalid sites file or failed preflight; nothing was changed, but packages may have been installed',
    3: 'the pair differs from its file: --check has found a difference, or a setting waits for a restart',
    130: 'interrupted',
  },
  run: async ({ file, plan, check, removeForeign, json, verbose, accept }, { terminal }) => {
    const { bootstrapCommand } = await import('../../bootstrap/command.ts');
    const { bootstrapPair } = await import('../../sites/bootstrap/run.ts');
    const options = { file, plan, check, restart: false, removeForeign, json, verbose, accept };
    return bootstrapCommand(options, terminal(), bootstrapPair);
  },
});
