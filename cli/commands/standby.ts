// cfha standby and cfha unstandby
import { declareCommand } from '../declaration.ts';
import { nodeStopOptions, lossOptions, regionChange } from '../options/shared.ts';

export const standbyDeclaration = declareCommand({
  ...regionChange,
  word: 'standby',
  summary: 'Stop PostgreSQL on a node for maintenance; if the node is the primary, a standby is promoted',
  group: 'daily',
  positionals: { node: { type: 'string', demandOption: true, describe: 'Node to maintain' } },
  options: { ...regionChange.options, ...lossOptions, ...nodeStopOptions },
  examples: [
    ['cfha standby db1', 'show the plan, and ask for confirmation'],
    ['cfha unstandby db1', 'after the maintenance'],
  ],
  run: async ({ node, ...options }, { terminal }) => {
    const { performRegionCommand } = await import('../../operate/roles/change/perform.ts');
    const { putIntoStandby } = await import('../../operate/roles/standby.ts');
    return performRegionCommand(putIntoStandby(node), options, terminal());
  },
});

export const unstandbyDeclaration = declareCommand({
  ...regionChange,
  word: 'unstandby',
  summary: 'Start PostgreSQL on a node again after maintenance',
  group: 'daily',
  positionals: { node: { type: 'string', demandOption: true, describe: 'Node whose maintenance is over' } },
  examples: [['cfha unstandby db1 --yes', 'start db1 and wait until it streams']],
  run: async ({ node, ...options }, { terminal }) => {
    const { performRegionCommand } = await import('../../operate/roles/change/perform.ts');
    const { endStandby } = await import('../../operate/roles/standby.ts');
    return performRegionCommand(endStandby(node), options, terminal());
  },
});
