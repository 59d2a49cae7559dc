// The text of --help.
import { wrapWords } from '../lib/host/text-box.ts';
import { describeCommand, listGroups, listPlaceholders, omitHidden, type CommandNode } from './command-tree.ts';
import { builtInOptions, describeParameter, formatOption, formatPositional } from './parameter.ts';

type Row = readonly [term: string, text: string];

const width = 80;

export function formatHelp(whole: CommandNode): string {
  const node = omitHidden(whole);
  const positionals = node.positionals.map((one): Row => [formatPositional(one), describeParameter(one)]);
  const options = [...node.options, ...builtInOptions].map((one): Row => [formatOption(one), describeParameter(one)]);
  const examples = node.examples.flatMap(([line, comment]) => [`  ${line}`, wrapAfter('      ', comment)]);
  const wordWidth = Math.max(0, ...node.subcommands.map(({ word }) => word.length));
  const toRow = ({ word, summary }: CommandNode): Row => [word.padEnd(wordWidth), summary];
  const paragraphs = [
    ['Usage:', node.name, ...listPlaceholders(node)].join(' '),
    ...describeCommand(node).map((text) => wrapAfter('', text)),
    ...listGroups(node).map(([heading, members]) => formatSection(heading, alignRows(members.map(toRow)))),
    formatSection('Arguments', alignRows(positionals)),
    formatSection('Options', alignRows(options)),
    formatSection('Examples', examples),
    formatSection('Exit codes', alignRows(Object.entries(node.exitCodes))),
    wrapAfter('', node.note),
  ];
  return `${paragraphs.filter((text) => text !== '').join('\n\n')}\n`;
}

function formatSection(heading: string, lines: readonly string[]): string {
  return lines.length === 0 ? '' : [`${heading}:`, ...lines].join('\n');
}

function alignRows(rows: readonly Row[]): readonly string[] {
  const termWidth = Math.max(0, ...rows.map(([term]) => term.length));
  return rows.map(([term, text]) => wrapAfter(`  ${term.padEnd(termWidth)}  `, text));
}

/** Further lines start below the first word of the text. */
function wrapAfter(start: string, text: string): string {
  return start + wrapWords(text, width - start.length).join(`\n${' '.repeat(start.length)}`);
}
