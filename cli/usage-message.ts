// The message for an invalid command line.
import { program } from './command-list.ts';
import { findSubcommand, omitHidden, type CommandNode } from './command-tree.ts';
import { findPastingProblem } from './usage-error.ts';

/** Returns the family of commands that the first words name, and the word after them. */
function findFamily(words: readonly string[], parent: CommandNode = program): readonly [CommandNode, string?] {
  const [word, ...rest] = words;
  const node = findSubcommand(parent, word);
  if (node !== undefined && node.command === undefined) return findFamily(rest, node);
  return word === undefined ? [parent] : [parent, word];
}

/** Returns the message for an invalid command line, with the `--help` command to run. */
export function formatUsageError(message: string, args: readonly string[]): string {
  const [family, word = ''] = findFamily(args.filter((one) => !one.startsWith('-')));
  const command = findSubcommand(family, word);
  const nearest = /^Did you mean (\S+)\?$/.exec(message)?.[1];
  const unknown = /^Unknown arguments?: (.*)$/.exec(message)?.[1]?.split(', ') ?? [];
  if (nearest !== undefined || (command === undefined && unknown.includes(word)))
    return formatUnknownCommand(family, word, nearest);
  const problem = message.startsWith('Not enough non-option arguments') ? 'an argument is missing' : message;
  return `cfha: ${problem}\nTry ${(command ?? family).name} --help.\n`;
}

/** The number of first letters by which `upgrade` finds `upgrade-cfha`, and `maintenance` finds `maintain-tables`. */
const stemLength = 5;

/** `nearest`: the command with the fewest other letters, if yargs has found one. */
function formatUnknownCommand(family: CommandNode, word: string, nearest: string | undefined): string {
  const pasted = findPastingProblem(word);
  if (pasted !== undefined) return `cfha: ${pasted}\n`;
  const names = omitHidden(family).subcommands.map((one) => one.word);
  const alike = names.filter((name) => name.slice(0, stemLength) === word.slice(0, stemLength));
  const meant = alike.length > 0 || nearest === undefined ? alike : [nearest];
  const question = meant.length === 0 ? '' : `. Did you mean ${meant.join(' or ')}?`;
  const help = [family.name, ...(meant.length === 1 ? meant : []), '--help'].join(' ');
  return `cfha: there is no command ${word}${question}\nTry ${help}.\n`;
}
