// cfha cleanup
import { declareCommand } from '../declaration.ts';
import { regionChange } from '../options/shared.ts';

export const cleanupDeclaration = declareCommand({
  ...regionChange,
  word: 'cleanup',
  summary: 'Clear recorded failures, so that Pacemaker starts PostgreSQL again',
  group: 'roles',
  positionals: { node: { type: 'string', describe: 'Node; all nodes if omitted' } },
  examples: [
    ['cfha cleanup db2', 'show the failures on db2, and ask for confirmation'],
    ['cfha cleanup --yes', 'clear the failures on all nodes and wait until PostgreSQL runs'],
  ],
  run: async ({ node, ...options }, { terminal }) => {
    const { performRegionCommand } = await import('../../operate/roles/change/perform.ts');
    const { clearRecordedFailures } = await import('../../operate/roles/cleanup.ts');
    return performRegionCommand(clearRecordedFailures(node), options, terminal());
  },
});
