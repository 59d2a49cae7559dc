// The adapter between the declarations and yargs: finds the called command and its values, and runs nothing.
import yargs, { type Argv, type PositionalOptions } from 'yargs';
import { settleArguments } from './arguments.ts';
import { program } from './command-list.ts';
import { findSubcommand, type CommandNode } from './command-tree.ts';
import type { CommandContext } from './context.ts';
import { builtInOptions, isList, type Parameter } from './parameter.ts';
import { UsageError } from './usage-error.ts';

type Values = Readonly<Record<string, unknown>>;

/** A call for help has only `node`. */
type Call = Readonly<{ node: CommandNode; values?: Values; run?: (context: CommandContext) => Promise<number> }>;

/** Leaves yargs at once. After a handler that returns, yargs formats its own help, which takes longer than all the parsing. */
class ParsingEnded extends Error {}

/** Returns a parser that throws `UsageError`. For --version, it prints `version` and ends the process. */
export function createParser(version: string): Argv {
  return yargs()
    .version(version)
    .fail((message: string | null, error: Error | undefined) => {
      throw message === null ? (error ?? new Error('no reason given')) : new UsageError(message);
    });
}

export function parseCommandLine(parser: Argv, args: readonly string[]): Call {
  let call: Call = { node: program };
  const settle = (values: Values): void =>
    settleArguments(values, args, [...builtInOptions, ...call.node.positionals, ...call.node.options]);
  parser.parserConfiguration({ 'dot-notation': false }).middleware(settle, true).strict().recommendCommands();
  parser.showHelp = endParsing;
  register(parser, program, { words: args, report: (found) => (call = found) });
  try {
    parser.parseSync(args);
  } catch (error) {
    if (!(error instanceof ParsingEnded)) throw error;
  }
  return call;
}

function endParsing(): never {
  throw new ParsingEnded();
}

/** `words`: those after the name of the node, if known. `report` gets each node that yargs enters, and at last the whole call. */
type Descent = Readonly<{ words: readonly string[]; report: (call: Call) => void }>;

function register(parser: Argv, node: CommandNode, descent: Descent): void {
  descent.report({ node });
  for (const { name, ...positional } of node.positionals) parser.positional(name, positional as PositionalOptions);
  for (const { name, ...option } of node.options) parser.option(name, option);
  const { command } = node;
  if (command === undefined) registerSubcommands(parser, node, descent);
  else parser.check((values) => command.check?.(values as never) ?? true);
}

/** If the next word names a command, yargs needs no other. Otherwise it needs all, to skip options or to suggest a name. */
function registerSubcommands(parser: Argv, family: CommandNode, { words, report }: Descent): void {
  const called = findSubcommand(family, words[0]);
  for (const node of called === undefined ? family.subcommands : [called]) {
    const { word, aliases, positionals, command } = node;
    parser.command(
      [[word, ...positionals.map(formatForYargs)].join(' '), ...aliases],
      false,
      (inner) => register(inner, node, { words: called === undefined ? [] : words.slice(1), report }),
      (values) => {
        // yargs has validated the values against the declaration from which `declareCommand` derives their type.
        if (command !== undefined) report({ node, values, run: (context) => command.run(values as never, context) });
        endParsing();
      },
    );
  }
  parser.demandCommand(1, 'a command is missing');
}

function formatForYargs(positional: Parameter): string {
  const text = positional.name + (isList(positional) ? '..' : '');
  return positional.demandOption === true ? `<${text}>` : `[${text}]`;
}
