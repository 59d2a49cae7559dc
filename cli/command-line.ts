// The adapter between the declarations and yargs: finds the called command and its values, and runs nothing.
import yargs, { type Argv, type PositionalOptions } from 'yargs';
import { settleArguments } from './arguments.ts';
import { program } from './command-list.ts';
import { findSubcommand, type CommandNode, type Values } from './command-tree.ts';
import type { CommandContext } from './context.ts';
import { builtInOptions, isList, type Parameter } from './parameter.ts';
import { addDefaultFile, markRegionFile, runOnTarget } from './target.ts';
import { UsageError } from './usage-error.ts';

/** A call for help has only `node`. */
type Call = Readonly<{ node: CommandNode; values?: Values; run?: (context: CommandContext) => Promise<number> }>;

/**
 * Leaves yargs at once. After a handler that returns, yargs formats its own help, which takes longer than all the
 * parsing.
 */
class ParsingEnded extends Error {}

/** Returns a parser that throws `UsageError`. For --version, it prints `version` and ends the process. */
export function createParser(version: string): Argv {
  return yargs()
    .version(version)
    .fail((message: string | null, error: Error | undefined) => {
      throw message === null ? (error ?? new Error('no reason given')) : new UsageError(message);
    });
}

/** `defaultFile`: the region file of a call that names none; empty without one. */
export function parseCommandLine(parser: Argv, typed: readonly string[], defaultFile = ''): Call {
  const args = markRegionFile(program, renameInstalledCall(typed));
  const { node, values: given } = findCall(parser, args, defaultFile !== '');
  const { command } = node;
  if (command === undefined || given === undefined) return { node };
  const values = defaultFile === '' ? given : addDefaultFile(node, given, defaultFile);
  return { node, values, run: (context) => runOnTarget({ node, command, args, values }, context) };
}

/**
 * A package upgrade leaves the units of release 1.3.0 in place, which call `cfha global` and `cfha maintenance --watch`.
 * The sites of a pair also call each other as `cfha global`, the only name that the login of 1.3.0 admits.
 */
function renameInstalledCall(typed: readonly string[]): readonly string[] {
  const [word, ...rest] = typed;
  if (word === 'global') return ['sites', ...rest];
  if (word === 'maintenance' && rest.includes('--watch')) return ['maintain-tables', ...rest];
  return typed;
}

function findCall(parser: Argv, args: readonly string[], hasDefaultFile: boolean): Call {
  let call: Call = { node: program };
  const settle = (values: Values): void =>
    settleArguments(values, args, [...builtInOptions, ...call.node.positionals, ...call.node.options]);
  parser.parserConfiguration({ 'dot-notation': false }).middleware(settle, true).strict().recommendCommands();
  parser.showHelp = endParsing;
  register(parser, hasDefaultFile ? makeFileOptional(program) : program, {
    words: args,
    report: (found) => {
      call = found;
    },
  });
  try {
    parser.parseSync(args);
  } catch (error) {
    if (!(error instanceof ParsingEnded)) throw error;
  }
  return call;
}

function makeFileOptional(node: CommandNode): CommandNode {
  const positionals = node.positionals.map((one) =>
    one.isRegionFile === true ? { ...one, demandOption: false } : one,
  );
  return { ...node, positionals, subcommands: node.subcommands.map(makeFileOptional) };
}

function endParsing(): never {
  throw new ParsingEnded();
}

/**
 * `words`: those after the name of the node, if known. `report` gets each node that yargs enters, and at last the whole
 * call.
 */
type Descent = Readonly<{ words: readonly string[]; report: (call: Call) => void }>;

function register(parser: Argv, node: CommandNode, descent: Descent): void {
  descent.report({ node });
  for (const { name, ...positional } of node.positionals) parser.positional(name, positional as PositionalOptions);
  for (const { name, ...option } of node.options) parser.option(name, option);
  const { command } = node;
  if (command === undefined) registerSubcommands(parser, node, descent);
  else parser.check((values) => command.check?.(values as never) ?? true);
}

/**
 * If the next word names a command, yargs needs no other. Otherwise it needs all, to skip options or to suggest a name.
 */
function registerSubcommands(parser: Argv, family: CommandNode, { words, report }: Descent): void {
  const called = findSubcommand(family, words[0]);
  for (const node of called === undefined ? family.subcommands : [called]) {
    const { word, positionals, command } = node;
    parser.command(
      [word, ...positionals.map(formatForYargs)].join(' '),
      false,
      (inner) => register(inner, node, { words: called === undefined ? [] : words.slice(1), report }),
      (values) => {
        if (command !== undefined) report({ node, values });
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
