// cfha sites switchover
import { declareCommand } from '../../declaration.ts';
import { lossOptions, transactionOptions } from '../../options/shared.ts';
import { siteChangeOptions } from './config-option.ts';

export const switchoverDeclaration = declareCommand({
  word: 'switchover',
  summary: 'Make this standby the primary with all WAL, and the primary its standby',
  group: 'roles',
  target: 'site',
  effect: 'changes data',
  options: {
    ...lossOptions,
    ...siteChangeOptions,
    ...transactionOptions,
    force: { type: 'boolean', describe: 'Continue even if this site could not serve the application' },
  },
  examples: [['cfha sites switchover', 'on the standby, as root']],
  exitCodes: { 0: 'done', 1: 'failed; cfha sites status shows the primary', 2: 'refused; nothing was changed' },
  run: async (options, { terminal }) => {
    const { switchoverCommand } = await import('../../../sites/role-commands.ts');
    return switchoverCommand(options, terminal());
  },
});
