// cfha wal archive. To start faster, the executable runs a valid call directly from cli/entry.ts. This file provides the help and the usage
// errors.
import type { Argv } from 'yargs';
import type { CommandContext } from '../../context.ts';
import { formatExitCodes } from '../../help.ts';
import { directoryOption } from './options.ts';

export function addArchiveCommand(wal: Argv, { exitWith }: CommandContext): Argv {
  return wal.command(
    'archive <path> <name>',
    'Copy one WAL file into the archive, completely or not at all; never overwrite a different file',
    (command) =>
      command
        .positional('path', { type: 'string', demandOption: true, describe: 'Path of the file: %p' })
        .positional('name', { type: 'string', demandOption: true, describe: 'Name of the file: %f' })
        .option('directory', directoryOption)
        .example("archive_command = 'cfha wal archive %p %f'", 'in postgresql.conf')
        .epilogue(
          formatExitCodes({
            0: 'the file is in the archive and on its disk',
            1: 'the file is not in the archive; PostgreSQL tries again',
          }),
        ),
    async ({ path, name, directory }) => {
      const { runWalFileCommand: runFileCall } = await import('../../../wal/file-call.ts');
      exitWith(runFileCall({ action: 'archive', arguments: [path, name], directory }));
    },
  );
}
