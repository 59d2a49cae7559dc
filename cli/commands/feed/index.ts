// cfha feed. A feed is the logical replication from one region into the global database, which merges the data of all regions.
import type { Argv } from 'yargs';
import type { CommandContext } from '../../context.ts';
import { addPauseCommand, addRemoveCommand, addResumeCommand, addSkipCommand } from './changes.ts';
import { addInitCommand } from './init.ts';
import { addStatusCommand } from './status.ts';
import { addCheckSchemaCommand, addRepairCommand, addResyncCommand, addVerifyCommand } from './verify.ts';
import { addAddTableCommand, addApplyDdlCommand, addDropTableCommand } from './tables.ts';

const feedCommands = [
  ...[addInitCommand, addStatusCommand, addPauseCommand, addResumeCommand, addSkipCommand],
  ...[addAddTableCommand, addDropTableCommand, addApplyDdlCommand],
  ...[addCheckSchemaCommand, addVerifyCommand, addRepairCommand, addResyncCommand, addRemoveCommand],
];

export function addFeedCommands(program: Argv, context: CommandContext): Argv {
  return program.command('feed', 'Merge the data of regions into a global database, by logical replication', (feed) =>
    feedCommands
      .reduce((all, add) => add(all, context), feed)
      .example('$0 feed init --plan', 'on any host that reaches all databases')
      .epilogue('For the feed file, the checks and the order of an upgrade, see docs/feed.md')
      .demandCommand(1, 'a command is missing'),
  );
}
