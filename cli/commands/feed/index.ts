// cfha feed
import type { Argv } from 'yargs';
import type { CommandContext } from '../../context.ts';
import { addPause, addRemove, addResume, addSkip } from './changes.ts';
import { addInit } from './init.ts';
import { addStatus } from './status.ts';
import { addCheckSchema, addRepair, addResync, addVerify } from './verify.ts';
import { addAddTable, addApplyDdl, addDropTable } from './tables.ts';

const feedCommands = [
  ...[addInit, addStatus, addPause, addResume, addSkip],
  ...[addAddTable, addDropTable, addApplyDdl],
  ...[addCheckSchema, addVerify, addRepair, addResync, addRemove],
];

export function addFeed(program: Argv, context: CommandContext): Argv {
  return program.command('feed', 'Merge the data of regions into a global database, by logical replication', (feed) =>
    feedCommands
      .reduce((all, add) => add(all, context), feed)
      .example('$0 feed init --plan', 'on any host that reaches all databases')
      .epilogue('The file, the checks and the order of an upgrade: docs/feed.md')
      .demandCommand(1, 'a command is missing'),
  );
}
