// The messages that have a code, as `cfha explain CODE` and the generated pages show them.
import { findClosestWord } from '../lib/host/did-you-mean.ts';
import type { Output } from '../lib/host/terminal.ts';

/** One meaning of a code, and its place in the documentation. */
export type MessageReference = {
  readonly code: string;
  /** The program that prints the message, such as `the agent`. */
  readonly program: string;
  /** The page with the anchor, such as `docs/messages.md`. */
  readonly page: string;
  readonly anchor: string;
};

/** An element of `messages` in `cfha explain CODE --json`. */
export type DocumentedMessage = MessageReference & {
  /** The text, with placeholders such as `<node>` for its details. */
  readonly text: string;
  /** What to do, in Markdown. Links are relative to docs/. */
  readonly remedy: string;
  /** The other codes for the same fault. */
  readonly see_also: readonly MessageReference[];
};

const placeholderProxy = new Proxy({}, { get: (_, name) => `<${String(name)}>` });

/** Calls a message function with placeholders such as `<node>` instead of real details, and returns the result. */
export function fillPlaceholders<T>(text: (details: never) => T): T {
  return text(placeholderProxy as never);
}

/** Returns a message code with an HTML anchor, so that a link can point to the code's line in a documentation page. */
export function formatAnchor(code: string, anchor: string = code): string {
  return `<a id="${anchor}"></a>\`${code}\``;
}

type ExplainCodeOptions = { readonly json: boolean; readonly messages: readonly DocumentedMessage[] };

/**
 * Prints every message with this code. Returns the exit code: 0, or 2 for a misspelt code. Returns undefined if `word`
 * is neither a code nor close to one, so that the caller can treat `word` as a resource ID. Codes consist of capital
 * letters and underscores.
 */
export function explainCode(
  word: string,
  { json, messages }: ExplainCodeOptions,
  { out, err }: Output,
): number | undefined {
  const code = word.replace(/^\[(.*)\]$/, '$1');
  const found = messages.filter((message) => message.code === code);
  if (found.length > 0) {
    out(json ? `${JSON.stringify({ code, messages: found })}\n` : found.map(formatMessage).join('\n'));
    return 0;
  }
  const similar = /^[A-Z_]+$/.test(code)
    ? findClosestWord(code, [...new Set(messages.map((one) => one.code))])
    : undefined;
  if (similar === undefined) return undefined;
  err(`cfha: there is no message ${code}; the nearest code is ${similar}. To read about it: cfha explain ${similar}\n`);
  return 2;
}

function formatMessage({ code, program, text, remedy, page, anchor, see_also }: DocumentedMessage): string {
  const others = see_also.map((other) => `${other.code} (${other.program})`).join(', ');
  return `${code}, a message of ${program}

Text:        ${text}
What to do:  ${formatPlainText(remedy)}
Runbook:     ${page}#${anchor}
${others === '' ? '' : `See also:    ${others}\n`}`;
}

/** Converts Markdown to plain text. A link becomes its text and, in brackets, the page. */
export function formatPlainText(markdown: string): string {
  return markdown
    .replaceAll(/\[([^\]]+)\]\(([^)]+)\)/g, (_, text: string, page: string) =>
      text.endsWith('.md') ? `docs/${page}` : `${text} (docs/${page})`,
    )
    .replaceAll('`', '');
}
