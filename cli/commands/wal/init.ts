// cfha wal init
import type { Argv } from 'yargs';
import type { CommandContext } from '../../context.ts';
import { formatExitCodes } from '../../help.ts';
import { dataOption, directoryOption } from './options.ts';

export function addInitCommand(wal: Argv, { terminal, exitWith }: CommandContext): Argv {
  return wal.command(
    'init',
    'Mark a directory as the WAL archive of one database cluster; files are archived only into a marked directory',
    (command) =>
      command
        .options({ directory: directoryOption, data: dataOption })
        .example('$0 wal init --directory /srv/wal --data /var/lib/postgresql/15/main', 'once, on one node')
        .epilogue(
          formatExitCodes({
            0: 'the directory is the archive of that database cluster',
            1: 'the directory could not be marked, or is the archive of another database cluster',
          }),
        ),
    async (options) => {
      const { walInitCommand } = await import('../../../wal/administration.ts');
      exitWith(await walInitCommand(options, terminal()));
    },
  );
}
