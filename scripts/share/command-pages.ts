// Generates the manual page of each command. The command's --help comes from the same declaration.
import { describeCommand, listGroups, listPlaceholders, type CommandNode } from '../../cli/command-tree.ts';
import { describeParameter, formatOption, formatPositional, type Parameter } from '../../cli/parameter.ts';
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

const toPageReference = ({ name }: CommandNode): Reference => ({ name: name.replaceAll(' ', '-'), section: 8 });

/**
 * Returns the pages of a command and of all its subcommands. Under SEE ALSO, the command's page lists `related`, and a
 * subcommand's page lists its parent commands.
 */
export function buildCommandPages(command: CommandNode, related: readonly Reference[]): readonly ManualPage[] {
  const isProgram = !command.name.includes(' ');
  const parents = [...(isProgram ? [] : related), toPageReference(command)];
  return [buildCommandPage(command, related), ...command.subcommands.flatMap((one) => buildCommandPages(one, parents))];
}

function buildCommandPage(command: CommandNode, related: readonly Reference[]): ManualPage {
  const { summary, positionals, options, examples, exitCodes, note } = command;
  return {
    ...toPageReference(command),
    summary,
    chapters: {
      SYNOPSIS: [formatBold(command.name), ...listPlaceholders(command).map(formatItalic)].join(' '),
      DESCRIPTION: joinParagraphs([...describeCommand(command), note].map(formatProse)),
      COMMANDS: listGroups(command)
        .flatMap(([heading, members]) => [`.SS ${heading}`, ...members.map(formatSubcommand)])
        .join('\n'),
      ARGUMENTS: positionals.map((one) => formatParameter(formatItalic(formatPositional(one)), one)).join('\n'),
      OPTIONS: options.map((one) => formatParameter(formatBold(formatOption(one)), one)).join('\n'),
      'EXIT STATUS': formatList(Object.entries(exitCodes)),
      EXAMPLES: formatList(examples),
      'SEE ALSO': joinParagraphs([formatReferences(related), formatProse(`${installedDocsDirectory}/README.md`)]),
    },
  };
}

function formatSubcommand(command: CommandNode): string {
  return formatEntry(formatReferences([toPageReference(command)]), formatProse(command.summary));
}

function formatParameter(term: string, parameter: Parameter): string {
  return formatEntry(term, formatProse(describeParameter(parameter)));
}

function formatList(entries: readonly (readonly [term: string, text: string])[]): string {
  return entries.map(([term, text]) => formatEntry(formatBold(term), formatProse(text))).join('\n');
}
