// cfha sites import
import type { Argv } from 'yargs';
import type { CommandContext } from '../../context.ts';
import { formatExitCodes } from '../../help.ts';

export function addImportCommand(sites: Argv, { terminal, exitWith }: CommandContext): Argv {
  return sites.command(
    'import [file]',
    'Convert /etc/sysconfig/pgsql-replication to a global.yaml and print it',
    (command) =>
      command
        .positional('file', {
          type: 'string',
          default: '/etc/sysconfig/pgsql-replication',
          describe: 'File to convert',
        })
        .example('$0 sites import >/etc/cfha/global.yaml', 'on a host with the old scripts, as root')
        .epilogue(formatExitCodes({ 0: 'printed', 2: 'the file cannot be read' })),
    async ({ file }) => {
      const { importCommand } = await import('../../../sites/config/import-command.ts');
      exitWith(await importCommand(file, terminal()));
    },
  );
}
