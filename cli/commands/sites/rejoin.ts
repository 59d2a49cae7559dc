// cfha sites rejoin
import { declareCommand } from '../../declaration.ts';
import { declareSwitch } from '../../options/values.ts';
import { siteChangeOptions } from './config-option.ts';
import { lossOptions } from '../../options/shared.ts';

export const rejoinDeclaration = declareCommand({
  word: 'rejoin',
  summary: 'Make this site a standby of the other again: by rewind if possible, otherwise by a new base backup',
  group: 'roles',
  target: 'site',
  effect: 'changes data',
  options: {
    clone: declareSwitch('Replace the data by a base backup, even if a rewind is possible'),
    ...lossOptions,
    ...siteChangeOptions,
  },
  examples: [
    ['cfha sites rejoin', 'on a site that is up again; to make that site the primary, run cfha sites switchover'],
  ],
  exitCodes: { 0: 'this site is a standby of the other site', 1: 'failed', 2: 'refused; nothing was changed' },
  run: async (options, { terminal }) => {
    const { rejoinCommand } = await import('../../../sites/role-commands.ts');
    return rejoinCommand(options, terminal());
  },
});
