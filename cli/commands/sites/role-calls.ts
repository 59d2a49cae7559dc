// The site's end of `cfha switchover`, `failover`, `confirm-off` and `rejoin` from another host. The other site sends
// `rejoin` too. A site that is not upgraded yet understands these words, except the newer options.
import { declareCommand, type Command } from '../../declaration.ts';
import { lossOptions, transactionOptions } from '../../options/shared.ts';
import { siteChangeOptions } from './config-option.ts';

const roleCall = {
  summary: 'Change the role of this site for another host',
  group: 'roles',
  isHidden: true,
  target: 'site',
  effect: 'changes data',
} as const;
const options = { ...lossOptions, ...siteChangeOptions } as const;
const loadCommands = () => import('../../../sites/role-commands.ts');

export const roleCallDeclarations: readonly Command[] = [
  declareCommand({
    ...roleCall,
    word: 'switchover',
    options: { ...options, ...transactionOptions, force: { type: 'boolean' } },
    run: async (values, { terminal }) => (await loadCommands()).switchoverCommand(values, terminal()),
  }),
  declareCommand({
    ...roleCall,
    word: 'failover',
    options,
    run: async (values, { terminal }) => (await loadCommands()).failoverCommand(values, terminal()),
  }),
  declareCommand({
    ...roleCall,
    word: 'confirm-off',
    positionals: { host: { type: 'string', demandOption: true } },
    options,
    run: async ({ host, ...values }, { terminal }) =>
      (await loadCommands()).failoverCommand({ ...values, offHost: host }, terminal()),
  }),
  declareCommand({
    ...roleCall,
    word: 'rejoin',
    options: { ...options, clone: { type: 'boolean', default: false } },
    run: async (values, { terminal }) => (await loadCommands()).rejoinCommand(values, terminal()),
  }),
];
