// cfha wal
import type { Argv } from 'yargs';
import type { CommandContext } from '../../context.ts';
import { addArchiveCommand } from './archive.ts';
import { addInitCommand } from './init.ts';
import { addPruneCommand } from './prune.ts';
import { addRestoreCommand } from './restore.ts';
import { addStatusCommand } from './status.ts';

const walCommands = [addInitCommand, addStatusCommand, addPruneCommand, addArchiveCommand, addRestoreCommand];

export function addWalCommands(program: Argv, context: CommandContext): Argv {
  return program.command('wal', 'Manage the WAL archive: store, restore, prune and inspect its files', (wal) =>
    walCommands
      .reduce((all, add) => add(all, context), wal)
      .example('$0 wal status', 'on any node, as root or as postgres')
      .demandCommand(1, 'a command is missing'),
  );
}
