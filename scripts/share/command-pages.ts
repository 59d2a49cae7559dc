// Generates the manual page of each command. The command's --help comes from the same declaration.
import { listFlags, takesValue, type Command, type Parameter } from './commands.ts';
import {
  formatBold,
  formatEntry,
  formatItalic,
  formatProse,
  formatReferences,
  installedDocsDirectory,
  joinParagraphs,
  type ManualPage,
} from './roff.ts';

type Reference = Pick<ManualPage, 'name' | 'section'>;

const toPageReference = ({ name }: Command): Reference => ({ name: name.replaceAll(' ', '-'), section: 8 });

/**
 * Returns the pages of a command and of all its subcommands. Under SEE ALSO, the command's page lists `related`, and a subcommand's page
 * lists its parent commands.
 */
export function buildCommandPages(command: Command, related: readonly Reference[]): readonly ManualPage[] {
  const isProgram = !command.name.includes(' ');
  const parents = [...(isProgram ? [] : related), toPageReference(command)];
  return [buildCommandPage(command, related), ...command.subcommands.flatMap((one) => buildCommandPages(one, parents))];
}

function buildCommandPage(command: Command, related: readonly Reference[]): ManualPage {
  const { summary, positionals, options, examples, subcommands } = command;
  const { exitCodes, notes } = splitEpilogue(command.epilogue);
  return {
    ...toPageReference(command),
    summary,
    chapters: {
      SYNOPSIS: formatSynopsis(command),
      DESCRIPTION: joinParagraphs([`${summary}.`, ...notes].map(formatProse)),
      COMMANDS: subcommands
        .map((one) => formatEntry(formatReferences([toPageReference(one)]), formatProse(one.summary)))
        .join('\n'),
      ARGUMENTS: positionals
        .filter(({ describe }) => describe !== undefined)
        .map((one) => formatParameter(formatItalic(one.name.toUpperCase()), one))
        .join('\n'),
      OPTIONS: options.map((one) => formatParameter(formatOption(one), one)).join('\n'),
      'EXIT STATUS': exitCodes.map(([code, meaning]) => formatEntry(formatBold(code), formatProse(meaning))).join('\n'),
      EXAMPLES: examples.map(({ line, comment }) => formatEntry(formatBold(line), formatProse(comment))).join('\n'),
      'SEE ALSO': joinParagraphs([formatReferences(related), formatProse(`${installedDocsDirectory}/README.md`)]),
    },
  };
}

function formatSynopsis({ name, usage, options, subcommands }: Command): string {
  const formatArgument = (word: string): string => {
    const text = formatItalic(word.slice(1, -1).toUpperCase());
    return word.startsWith('[') ? `[${text}]` : text;
  };
  const words = [
    ...(subcommands.length > 0 ? ['<command>'] : []),
    ...usage,
    ...(options.length > 0 ? ['[options]'] : []),
  ];
  return [formatBold(name), ...words.map(formatArgument)].join(' ');
}

function formatOption(option: Parameter): string {
  const flags = listFlags(option).map(formatBold).join(', ');
  const value = formatItalic(option.type === 'number' ? 'NUMBER' : 'VALUE');
  return takesValue(option) ? `${flags} ${value}${option.type === 'array' ? '...' : ''}` : flags;
}

function formatParameter(term: string, parameter: Parameter): string {
  const { describe = '', choices } = parameter;
  const lines = [describe, choices === undefined ? '' : `Values: ${choices.join(', ')}`, describeDefault(parameter)];
  return formatEntry(term, ...lines.map(formatProse));
}

function describeDefault(parameter: Parameter): string {
  const declared = parameter.default as string | number | boolean | string[] | undefined;
  const value = parameter.defaultDescription ?? [declared ?? []].flat().join(' ');
  return takesValue(parameter) && value !== '' ? `Default: ${value}` : '';
}

/**
 * Splits the epilogue of a help text into the table of exit codes (from `formatExitCodes` of cli/help.ts) and the other lines.
 */
function splitEpilogue(epilogue: string): {
  exitCodes: readonly (readonly [string, string])[];
  notes: readonly string[];
} {
  const row = /^ {2}(\d+)\t +(.*)$/gm;
  return {
    exitCodes: [...epilogue.matchAll(row)].map(([, code = '', meaning = '']) => [code, meaning]),
    notes: epilogue
      .replaceAll(row, '')
      .replace('Exit codes:', '')
      .split('\n')
      .map((line) => line.replaceAll(/\s+/g, ' ').trim()),
  };
}
