// Splits pg_hba.conf into entries, fields and tokens, as PostgreSQL does in src/backend/libpq/hba.c.

/** A word without its quotes. A word that begins with a quote is no keyword. */
export type Token = { readonly value: string; readonly isQuoted: boolean };

/** A line with its continuation lines. */
export type Entry = {
  /** The number of the first line, from 1. */
  readonly line: number;
  /** The entry as it is in the file, without its last line feed. */
  readonly text: string;
  /** The entry on one line. */
  readonly joined: string;
};

const firstVersionWithContinuation = 14;

/** Returns the entries of a file. A backslash continues any line, even a comment. */
export function splitEntries(text: string, version: number): Entry[] {
  const lines = text === '' ? [] : text.replace(/\n$/, '').split('\n');
  const entries: Entry[] = [];
  let first = 0;
  let joined = '';
  for (const [index, line] of lines.entries()) {
    const content = line.replace(/(?<!\r)\r+$/, '');
    const continues = version >= firstVersionWithContinuation && content.endsWith('\\');
    joined += continues ? content.slice(0, -1) : content;
    if (continues && index < lines.length - 1) continue;
    entries.push({ line: first + 1, text: lines.slice(first, index + 1).join('\n'), joined });
    first = index + 1;
    joined = '';
  }
  return entries;
}

// A quote that is never closed reaches to the end of the line. A list continues only if a comma directly follows a
// token.
const tokenPattern = /(?:"[^"]*"?|[^ \t\r,"#])+/g;
const fieldOrCommentPattern = new RegExp(`${tokenPattern.source}(?:,[ \\t\\r,]*${tokenPattern.source})*|#.*`, 'gs');

/** Returns the fields of a line, each as a list of tokens. */
export function splitFields(line: string): Token[][] {
  const fields = (line.match(fieldOrCommentPattern) ?? []).filter((field) => !field.startsWith('#'));
  return fields.map((field) => (field.match(tokenPattern) ?? []).map(parseToken));
}

function parseToken(text: string): Token {
  const value = text.replaceAll(/"((?:[^"]|"")*)"?/g, (_, inner: string) => inner.replaceAll('""', '"'));
  return { value, isQuoted: text.startsWith('"') };
}

export function quoteToken(value: string): string {
  return `"${value.replaceAll('"', '""')}"`;
}
