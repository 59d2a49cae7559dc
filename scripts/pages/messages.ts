// Generates docs/messages.md from the registry of codes.
import { relative } from 'node:path';
import { pairErrors, preflightErrors, preflightNotes, preflightWarnings, runFailures } from '../../region/messages.ts';
import {
  catalogues,
  documentedMessages,
  messagesPage,
  type Catalogue,
  type Owner,
} from '../../cli/codes/catalogues.ts';
import { formatAnchor, type DocumentedMessage } from '../../explain/documented-message.ts';
import { formatTable, replaceRepeatedCells, type Row } from '../markdown-table.ts';

type Messages = readonly DocumentedMessage[];

/** Escapes each `<` outside code spans, so that a placeholder does not become an HTML tag. */
const escapeHtml = (text: string): string => text.replaceAll(/`[^`]*`|</g, (found) => (found === '<' ? '&lt;' : found));

function formatCodeLink({ code, page }: DocumentedMessage): string {
  return `[\`${code}\`](${page === messagesPage ? '' : relative('docs', page)}#${code})`;
}

function formatRow(message: DocumentedMessage): Row {
  const code = message.page === messagesPage ? formatAnchor(message.code) : formatCodeLink(message);
  return [code, escapeHtml(message.text), escapeHtml(message.remedy)];
}

/** Returns a sentence with links to the codes that another section explains; nothing if there are none. */
function formatShared(codes: readonly string[]): string {
  const links = documentedMessages.filter(({ code }) => codes.includes(code)).map(formatCodeLink);
  return links.length === 0 ? '' : `\nExplained in other sections: ${links.join(', ')}.\n`;
}

const head: Row = ['code', 'text', 'what to do'];
const formatMessages = (messages: Messages): string => formatTable(head, messages.map(formatRow));

function formatAgentSection(messages: Messages, shared: readonly string[]): string {
  // Messages with the same remedy are neighbours, so that the reader sees the row to which they refer.
  const rows = [...Map.groupBy(messages, ({ remedy }) => remedy).values()].flat().map(formatRow);
  return `## Messages of the agent

The log and Pacemaker's exit reason have the code in brackets before the text. Pacemaker cuts an exit reason after 127 bytes.

${formatTable(head, replaceRepeatedCells(rows))}${formatShared(shared)}`;
}

function formatBootstrapSection(messages: Messages, shared: readonly string[]): string {
  const formatPart = (texts: object): string =>
    formatMessages(messages.filter(({ code }) => Object.hasOwn(texts, code))) +
    formatShared(shared.filter((code) => Object.hasOwn(texts, code)));
  return `## Messages of cfha bootstrap

The preflight prints all its messages about all nodes at once, before it changes anything. A message about one node starts with the node’s name.

### Errors of the preflight

cfha bootstrap changes nothing until they are corrected.

${formatPart(preflightErrors)}
### Warnings of the preflight

<a id="what-forbids-to-begin-unless-it-is-accepted"></a>cfha bootstrap changes nothing until they are corrected or accepted: for one run with \`--accept CODE\`, permanently with \`accept: [CODE]\` in the region file.

${formatPart(preflightWarnings)}
### Notes of the preflight

cfha bootstrap prints them and continues. \`--accept CODE\` or \`accept: [CODE]\` hides a note.

${formatPart(preflightNotes)}
### Failures of a run

${formatPart(runFailures)}
### Errors of cfha sites bootstrap

${formatPart(pairErrors)}`;
}

type Section = (messages: Messages, shared: readonly string[]) => string;

function createSection(heading: string, introduction: string): Section {
  return (messages, shared) => `## ${heading}\n\n${introduction}\n\n${formatMessages(messages)}${formatShared(shared)}`;
}

const sections: Readonly<Record<Owner, Section>> = {
  agent: formatAgentSection,
  status: createSection(
    'Problems that cfha status reports',
    '`cfha status` prints the object and the exact command, `cfha status --json` also the code.',
  ),
  'sites-status': createSection(
    'Problems of a pair of sites',
    '`cfha sites status --both` and the [endpoint of a site](sites/sites-operate.md) report these problems.',
  ),
  bootstrap: formatBootstrapSection,
  verify: createSection(
    'Checks of cfha verify',
    '[The table of checks](reference/checks.md) has the severity of each check.',
  ),
  'sites-verify': createSection(
    'Checks of cfha sites verify',
    'Each of these faults endangers a failover of a [pair of sites](sites/sites.md).',
  ),
  health: createSection(
    'Reasons of the health endpoint',
    'When the [endpoint](operate/health.md) rejects a request, the field `reason` has the code.',
  ),
  feed: createSection(
    'Findings of cfha feed init',
    'An error prevents creating the [feed](sites/feed.md); a warning does not.',
  ),
  maintenance: createSection(
    'Advice of cfha maintain-tables',
    '[Maintenance](operate/maintenance.md) prints the exact command, and leaves it to you.',
  ),
};

function formatSection(owner: Owner): string {
  const { program, shared = [] }: Catalogue = catalogues[owner];
  return sections[owner](
    documentedMessages.filter((message) => message.program === program),
    shared,
  );
}

export function formatMessagesPage(): string {
  return `<!-- Generated by \`npm run docs\`. Do not edit. -->

# Messages

A code means the same fault in every command, and \`cfha explain CODE\` prints its entry. For a code of an earlier release, it
names the present one. In a remedy, replace each word in capitals, such as NODE, by your own name or value.

${(Object.keys(catalogues) as Owner[]).map(formatSection).join('\n')}`;
}
