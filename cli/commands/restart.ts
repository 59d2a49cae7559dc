// cfha restart
import { declareCommand } from '../declaration.ts';
import { nodeStopOptions, regionChange } from '../options/shared.ts';

export const restartDeclaration = declareCommand({
  ...regionChange,
  word: 'restart',
  summary: 'Restart PostgreSQL in place, for settings that need it; a primary stays the primary',
  group: 'daily',
  positionals: { node: { type: 'string', demandOption: true, describe: 'Node on which PostgreSQL restarts' } },
  options: { ...regionChange.options, ...nodeStopOptions },
  examples: [['cfha restart db2', 'show the plan, and ask for confirmation']],
  run: async ({ node, ...options }, { terminal }) => {
    const { timeOfDayMs } = await import('../../lib/host/clock.ts');
    const { performRegionCommand } = await import('../../operate/roles/change/perform.ts');
    const { restartPostgres } = await import('../../operate/roles/restart.ts');
    return performRegionCommand(restartPostgres(node, timeOfDayMs()), options, terminal());
  },
});
