// cfha sites remove
import { declareCommand } from '../../declaration.ts';
import { yesOption } from '../../options/shared.ts';
import { configOption } from './config-option.ts';

export const removeDeclaration = declareCommand({
  word: 'remove',
  summary: 'Remove the units and files of cfha sites install from this host; PostgreSQL and its data stay',
  group: 'build',
  target: 'site',
  effect: 'changes data',
  options: { yes: yesOption, config: configOption },
  examples: [['cfha sites remove', 'show the consequences, and ask for confirmation']],
  exitCodes: { 0: 'done', 1: 'failed, or not everything was removed', 2: 'refused; nothing was changed' },
  run: async ({ yes, config }, { terminal }) => {
    const { removeCommand } = await import('../../../sites/host-commands.ts');
    return removeCommand({ yes, config }, terminal());
  },
});
