// cfha adopt
import { declareCommand } from '../declaration.ts';
import { planOptions, undoOptions } from '../options/shared.ts';
import { declareSwitch } from '../options/values.ts';

export const adoptDeclaration = declareCommand({
  word: 'adopt',
  summary: 'Take over a running cluster that was built by hand, while its clients keep writing',
  group: 'build',
  target: 'region',
  effect: 'changes data',
  positionals: {
    file: {
      type: 'string',
      isRegionFile: true,
      demandOption: true,
      describe: 'Region file of the cluster, written by cfha init --from-cluster',
    },
  },
  options: {
    restart: declareSwitch('Allow a restart of PostgreSQL for settings that need one'),
    release: declareSwitch('Restore Pacemaker’s configuration from before the adoption'),
    ...undoOptions,
    ...planOptions,
  },
  examples: [
    ['cfha init --from-cluster -o region.yaml', 'describe the running cluster; on a node, as root'],
    ['cfha adopt region.yaml --plan', 'see the differences and the steps'],
    ['cfha adopt region.yaml', 'take over the cluster; after an interruption, run the command again'],
    ['cfha adopt region.yaml --release', 'restore the cluster’s configuration from before cfha adopt'],
  ],
  exitCodes: {
    0: 'done',
    1: 'failed',
    2: 'invalid region file or failed preflight; nothing was changed, but packages may have been installed',
    3: 'done, and some settings wait for a restart of PostgreSQL',
    130: 'interrupted',
  },
  run: async ({ file, plan, restart, release, json, verbose, accept, allowUndo }, { terminal }) => {
    const { bootstrapCommand } = await import('../../bootstrap/command.ts');
    const { forecastChecks } = await import('../../verify/static/adoption-forecast.ts');
    const adoption = release ? 'release' : 'adopt';
    const options = { file, plan, restart, json, verbose, accept, allowUndo };
    return bootstrapCommand({ ...options, adoption, forecastChecks }, terminal());
  },
});
