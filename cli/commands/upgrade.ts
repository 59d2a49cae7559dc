// cfha upgrade
import { declareCommand } from '../declaration.ts';
import { planOptions, regionFilePositional } from '../options/shared.ts';

export const upgradeDeclaration = declareCommand({
  word: 'upgrade',
  summary:
    'Install this version of cfha on the nodes, the primary last, while PostgreSQL keeps running; for other software, see cfha update',
  group: 'upkeep',
  target: 'region',
  effect: 'changes hosts',
  positionals: { file: regionFilePositional },
  options: planOptions,
  examples: [
    ['cfha upgrade region.yaml --plan', 'test this version on the nodes, and see the steps'],
    ['cfha upgrade region.yaml', 'upgrade the nodes; after an interruption, run the command again'],
    ['cfha upgrade region.yaml --accept DOWNGRADE', 'return to this version from a newer one'],
  ],
  exitCodes: {
    0: 'done, or nothing to do',
    1: 'stopped at a problem; the remaining nodes keep their version',
    2: 'invalid region file or failed preflight; nothing was changed',
    130: 'interrupted',
  },
  run: async ({ file, plan, json, verbose, accept }, { terminal }) => {
    const { bootstrapCommand } = await import('../../bootstrap/command.ts');
    const { upgradeRegion: upgrade } = await import('../../update/cfha-upgrade/rolling.ts');
    const options = { file, plan, json, verbose, accept, upgrade, check: false, restart: false, removeForeign: false };
    return bootstrapCommand(options, terminal());
  },
});
