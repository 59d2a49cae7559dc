// The messages that have a code, as `cfha explain CODE` and the generated pages show them.
import { findClosestWord } from '../../lib/host/did-you-mean.ts';
import type { Output } from '../../lib/host/terminal.ts';
import { getOwn } from '../../lib/own-property.ts';
import { retiredCodes, type Successors } from '../../meta/retired-codes.ts';

/** An element of `messages` in `cfha explain CODE --json`. */
export type DocumentedMessage = {
  readonly code: string;
  /** The program that declares the code, such as `the agent`. Others may report it too. */
  readonly program: string;
  /** The page of the manual that has the anchor. */
  readonly page: string;
  readonly anchor: string;
  /** The text, with placeholders such as `<node>` for its details. */
  readonly text: string;
  /** What to do, in Markdown. Links are relative to docs/. */
  readonly remedy: string;
};

const placeholderProxy = new Proxy({}, { get: (_, name) => `<${String(name)}>` });

/** Calls a message function with placeholders such as `<node>` instead of real details, and returns the result. */
export function fillPlaceholders<T>(text: (details: never) => T): T {
  return text(placeholderProxy as never);
}

/** Returns a message code with an HTML anchor, so that a link can point to the code's line in a documentation page. */
export function formatAnchor(code: string): string {
  return `<a id="${code}"></a>\`${code}\``;
}

type ExplainCodeOptions = { readonly json: boolean; readonly messages: readonly DocumentedMessage[] };

/**
 * Prints the message with this code, or those that have replaced a retired code. Returns the exit code: 0, or 2 for a
 * misspelt code. Returns undefined if `word` is neither a code nor close to one, so that the caller can treat `word` as
 * a resource ID. Codes consist of capital letters and underscores.
 */
export function explainCode(
  word: string,
  { json, messages }: ExplainCodeOptions,
  { out, err }: Output,
): number | undefined {
  const code = word.replace(/^\[(.*)\]$/, '$1');
  const codes = messages.map((message) => message.code);
  const wanted = codes.includes(code) ? [code] : listSuccessors(code);
  const found = messages.filter((message) => wanted.includes(message.code));
  if (found.length > 0) {
    const notice = wanted.includes(code) ? '' : `${code} is now ${wanted.join(' or ')}.\n\n`;
    out(json ? `${JSON.stringify({ code, messages: found })}\n` : notice + found.map(formatMessage).join('\n'));
    return 0;
  }
  const similar = /^[A-Z_]+$/.test(code) ? findClosestWord(code, codes) : undefined;
  if (similar === undefined) return undefined;
  err(`cfha: there is no message ${code}; the nearest code is ${similar}. To read about it: cfha explain ${similar}\n`);
  return 2;
}

function listSuccessors(code: string): readonly string[] {
  return [...new Set(Object.values<Successors>(retiredCodes).flatMap((codes) => getOwn(codes, code) ?? []))];
}

function formatMessage({ code, text, remedy, page, anchor }: DocumentedMessage): string {
  return `${code}

Text:        ${text}
What to do:  ${formatPlainText(remedy)}
Runbook:     ${page}#${anchor}
`;
}

/** Converts Markdown to plain text. A link becomes its text and, in brackets, the page. */
export function formatPlainText(markdown: string): string {
  return markdown
    .replaceAll(/\[([^\]]+)\]\(([^)]+)\)/g, (_, text: string, page: string) =>
      text.endsWith('.md') ? `docs/${page}` : `${text} (docs/${page})`,
    )
    .replaceAll('`', '');
}
