// cfha sites install, and cfha sites remove
import { declareCommand } from '../../declaration.ts';
import { declareSwitch } from '../../options/values.ts';
import { siteChangeOptions } from './config-option.ts';

export const installDeclaration = declareCommand({
  word: 'install',
  summary:
    'Check global.yaml, then install systemd units, log rotation and the pgsql-* links to cfha on this host; a second run updates these files',
  group: 'build',
  target: 'site',
  effect: 'changes data',
  options: {
    cron: declareSwitch('On the second site: check the first site every minute from cron'),
    ...siteChangeOptions,
  },
  examples: [['cfha sites install', 'on the witnesses, then on the second site, then on the first']],
  exitCodes: { 0: 'done', 1: 'failed', 2: 'the file, this host or its firewall is invalid' },
  run: async (options, { terminal }) => {
    const { installCommand } = await import('../../../sites/host-commands.ts');
    return installCommand(options, terminal());
  },
});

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
