// cfha sites import and cfha sites migrate. These commands replace Red Hat's `pgsql-*` failover scripts for CloudForms by cfha.
import type { Argv } from 'yargs';
import type { CommandContext } from '../../context.ts';
import { formatExitCodes } from '../../help.ts';
import { getConfigOption } from './config-option.ts';

export function addImportCommand(sites: Argv, { terminal, exitWith }: CommandContext): Argv {
  return sites.command(
    'import [file]',
    'Convert the settings of Red Hat’s pgsql-* scripts to a global.yaml, and print it',
    (command) =>
      command
        .positional('file', {
          type: 'string',
          default: '/etc/sysconfig/pgsql-replication',
          describe: 'File to convert',
        })
        .example('$0 sites import >/etc/cfha/global.yaml', 'on a host with those scripts, as root')
        .epilogue(formatExitCodes({ 0: 'printed', 2: 'the file cannot be read' })),
    async ({ file }) => {
      const { importCommand } = await import('../../../sites/config/import-command.ts');
      exitWith(await importCommand(file, terminal()));
    },
  );
}

export function addMigrateCommand(sites: Argv, { terminal, exitWith }: CommandContext): Argv {
  return sites
    .command(
      'migrate',
      'Replace Red Hat’s pgsql-* failover scripts by cfha on both sites, or back, while clients write',
      (command) =>
        command
          .option('release', { type: 'boolean', default: false, describe: 'Remove cfha, and put the scripts back' })
          .option('plan', { type: 'boolean', default: false, describe: 'Print the steps and change nothing' })
          .option('yes', { type: 'boolean', default: false, describe: 'Do not ask for confirmation' })
          .option('json', { type: 'boolean', default: false, describe: 'Print the steps and the problems as JSON' })
          .example('$0 sites migrate --plan', 'on the second site, as root: see the steps')
          .example('$0 sites migrate', 'after cfha sites install on the witnesses')
          .example('$0 sites migrate --release', 'return to the scripts')
          .epilogue(
            formatExitCodes({
              0: 'done, or nothing to do',
              1: 'failed; run the command again, or with --release',
              2: 'refused; nothing was changed',
            }),
          ),
      async ({ release, plan, yes, json, ...options }) => {
        const { migrateCommand } = await import('../../../sites/migration/command.ts');
        exitWith(await migrateCommand({ release, plan, yes, json, config: getConfigOption(options) }, terminal()));
      },
    )
    .command(
      // The second site runs this command on the first site, over ssh.
      'migrate-step',
      false,
      { step: { type: 'string', requiresArg: true, demandOption: true } },
      async ({ step }) => {
        const { migrationStepCommand } = await import('../../../sites/migration/command.ts');
        exitWith(await migrationStepCommand(step, terminal()));
      },
    );
}
