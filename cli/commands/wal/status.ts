// cfha wal status
import type { Argv } from 'yargs';
import type { CommandContext } from '../../context.ts';
import { formatExitCodes } from '../../help.ts';
import { dataOption, directoryOption, jsonOption } from './options.ts';

export function addStatusCommand(wal: Argv, { terminal, exitWith }: CommandContext): Argv {
  return wal.command(
    'status',
    'Show size, gaps and growth of the archive, when its disk will be full, and whether archiving fails',
    (command) =>
      command
        .options({ directory: directoryOption, data: dataOption, json: jsonOption })
        .example('$0 wal status', 'as root or as postgres')
        .epilogue(formatExitCodes({ 0: 'healthy', 1: 'the archive cannot be read', 3: 'something needs repair' })),
    async (options) => {
      const { walStatusCommand } = await import('../../../wal/administration.ts');
      exitWith(await walStatusCommand(options, terminal()));
    },
  );
}
