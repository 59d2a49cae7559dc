// cfha wal restore. To start faster, the executable runs a valid call directly from cli/entry.ts. This file provides the help and the usage
// errors.
import type { Argv } from 'yargs';
import type { CommandContext } from '../../context.ts';
import { formatExitCodes } from '../../help.ts';
import { directoryOption } from './options.ts';

export function addRestoreCommand(wal: Argv, { exitWith }: CommandContext): Argv {
  return wal.command(
    'restore <name> <path>',
    'Copy one WAL file out of the archive, completely or not at all',
    (command) =>
      command
        .positional('name', { type: 'string', demandOption: true, describe: 'Name of the file: %f' })
        .positional('path', { type: 'string', demandOption: true, describe: 'Path of the copy: %p' })
        .option('directory', directoryOption)
        .option('mirror', {
          type: 'string',
          requiresArg: true,
          describe: 'On a site of a pair: the local copy of the other site’s archive, which is searched second',
        })
        .example("restore_command = 'cfha wal restore %f %p'", 'in postgresql.conf')
        .epilogue(
          formatExitCodes({
            0: 'the copy is complete',
            1: 'the archive lacks the file, or a standby cannot read the archive now',
            255: 'the file cannot be read; the recovery must stop',
          }),
        ),
    async ({ name, path, directory, mirror }) => {
      const { runWalFileCommand: runFileCall } = await import('../../../wal/file-call.ts');
      exitWith(runFileCall({ action: 'restore', arguments: [name, path], directory, mirror }));
    },
  );
}
