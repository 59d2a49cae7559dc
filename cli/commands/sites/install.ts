// cfha sites install
import type { Argv } from 'yargs';
import type { CommandContext } from '../../context.ts';
import { formatExitCodes } from '../../help.ts';
import { getConfigOption } from './config-option.ts';

export function addInstallCommand(sites: Argv, { terminal, exitWith }: CommandContext): Argv {
  return sites.command(
    'install',
    'Check global.yaml, then install systemd units, log rotation and the pgsql-* links to cfha on this host; a second run updates these files',
    (command) =>
      command
        .option('cron', {
          type: 'boolean',
          default: false,
          describe: 'On the second site: check the first site every minute from cron',
        })
        .example('$0 sites install', 'on the witnesses, then on the second site, then on the first')
        .epilogue(formatExitCodes({ 0: 'done', 1: 'failed', 2: 'the file, this host or its firewall is invalid' })),
    async ({ cron, ...options }) => {
      const { installCommand } = await import('../../../sites/host-commands.ts');
      exitWith(await installCommand({ cron, config: getConfigOption(options) }, terminal()));
    },
  );
}
