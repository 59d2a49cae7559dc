// cfha sites remove
import { declareCommand } from '../../declaration.ts';
import { siteChangeOptions } from './config-option.ts';

export const removeDeclaration = declareCommand({
  word: 'remove',
  summary: 'Remove the units and files of cfha sites install from this host; PostgreSQL and its data stay',
  group: 'build',
  target: 'site',
  effect: 'changes data',
  options: { ...siteChangeOptions },
  examples: [['cfha sites remove', 'show the consequences, and ask for confirmation']],
  exitCodes: { 0: 'done', 1: 'failed, or not everything was removed', 2: 'refused; nothing was changed' },
  run: async (options, { terminal }) => {
    const { removeCommand } = await import('../../../sites/host-commands.ts');
    return removeCommand(options, terminal());
  },
});
