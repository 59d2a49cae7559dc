// cfha sites failover, and cfha sites confirm-off
import { declareCommand } from '../../declaration.ts';
import { declareSwitch } from '../../options/values.ts';
import { siteChangeOptions } from './config-option.ts';

const failoverOptions = {
  'accept-loss': declareSwitch(
    'Promote this site even if the other site may have WAL that this site lacks, beyond failover.max_loss',
  ),
  ...siteChangeOptions,
} as const;

const failoverExitCodes = { 0: 'this site is the primary', 1: 'failed', 2: 'refused; nothing was changed' };

export const failoverDeclaration = declareCommand({
  word: 'failover',
  summary: 'Make this standby the primary if the other site is lost and no automatic failover happens',
  group: 'roles',
  target: 'site',
  effect: 'changes data',
  options: failoverOptions,
  examples: [['cfha sites failover', 'on the first site, if the second site has taken over and is then lost']],
  exitCodes: failoverExitCodes,
  run: async (options, { terminal }) => {
    const { failoverCommand } = await import('../../../sites/role-commands.ts');
    return failoverCommand(options, terminal());
  },
});

export const confirmOffDeclaration = declareCommand({
  word: 'confirm-off',
  summary:
    'Confirm that the other site is switched off, and make this site the primary; refuses if the other site still seems to run',
  group: 'roles',
  target: 'site',
  effect: 'changes data',
  positionals: { host: { type: 'string', demandOption: true, describe: 'Name of the other site, as in global.yaml' } },
  options: failoverOptions,
  examples: [['cfha sites confirm-off db1', 'on db2, after you have switched db1 off']],
  exitCodes: failoverExitCodes,
  run: async (options, { terminal }) => {
    const { failoverCommand } = await import('../../../sites/role-commands.ts');
    return failoverCommand({ ...options, offHost: options.host }, terminal());
  },
});
