// The command line of cfha: its commands and its help.
import type { Argv } from 'yargs';
import { settleArguments } from './arguments.ts';
import { commands } from './command-list.ts';
import type { CommandContext } from './context.ts';
import { programSummary } from './help.ts';

/** Adds all commands to a parser of `args`, which then refuses any other command or option. */
export function declareCommandLine(parser: Argv, args: readonly string[], context: CommandContext): Argv {
  const program = settleArguments(parser, args).scriptName('cfha').usage(`$0 COMMAND\n\n${programSummary}.`);
  return commands
    .reduce((all: Argv, add) => add(all, context), program)
    .demandCommand(1, 'a command is missing')
    .strict()
    .recommendCommands()
    .help();
}
