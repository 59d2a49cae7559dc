// Generates docs/reference/commands.md from the declarations of the commands.
import { program } from '../../cli/command-list.ts';
import {
  describeCommand,
  listCommands,
  listGroups,
  listPlaceholders,
  omitHidden,
  type CommandNode,
} from '../../cli/command-tree.ts';
import { describeParameter, formatOption, formatPositional } from '../../cli/parameter.ts';
import { formatTable, type Row } from '../markdown-table.ts';

export function formatCommandReference(): string {
  const root = omitHidden(program);
  const blocks = [
    '# Commands',
    'Each command has the same text in its `--help` and its manual page. [Values](values.md) explains durations, sizes and times.',
    formatIndex(root),
    ...root.subcommands.flatMap(listCommands).flatMap(listBlocks),
  ];
  return `${blocks.filter((block) => block !== '').join('\n\n')}\n`;
}

function listBlocks(node: CommandNode): readonly string[] {
  const { name, positionals, options, examples, exitCodes, note } = node;
  const parameters = [
    ...positionals.map((one) => [`\`${formatPositional(one)}\``, formatProse(describeParameter(one))]),
    ...options.map((one) => [`\`${formatOption(one)}\``, formatProse(describeParameter(one))]),
  ];
  return [
    `## ${name}`,
    [`**${name}**`, ...listPlaceholders(node)].join(' '),
    formatProse(describeCommand(node).join(' ')),
    formatIndex(node),
    formatRows(['argument or option', 'meaning'], parameters),
    ['```', ...examples.map(([line, comment]) => `${line}  # ${comment}`), '```'].join('\n'),
    formatRows(['exit code', 'meaning'], Object.entries(exitCodes)),
    formatProse(note),
  ];
}

function formatIndex(node: CommandNode): string {
  const formatLink = ({ word, name }: CommandNode): string => `[${word}](#${name.replaceAll(' ', '-')})`;
  const rows = listGroups(node).map(([heading, members]) => [heading, members.map(formatLink).join(', ')]);
  return formatRows(['group', 'commands'], rows);
}

function formatRows(head: Row, rows: readonly Row[]): string {
  return rows.length === 0 ? '' : formatTable(head, rows).trimEnd();
}

function formatProse(text: string): string {
  return text.replaceAll('*', '\\*').replaceAll(/docs\/([\w/-]+\.md)/g, '[$1](../$1)');
}
