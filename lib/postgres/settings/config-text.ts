// Parses the lines of a PostgreSQL configuration file like the server's own scanner, and edits them.
// https://www.postgresql.org/docs/current/config-setting.html; src/backend/utils/misc/guc-file.l
import { decodeLosslessly, encodeLosslessly } from '../../host/files/lossless-text.ts';
import { getOwn } from '../../own-property.ts';

export type ConfigLine = {
  /** The name in lower case, because names are case-insensitive. */
  readonly name: string;
  readonly value: string;
  /** The number of the line. The first line is 1. */
  readonly line: number;
};

// PostgreSQL takes every character beyond ASCII for a letter. So these classes list the ASCII characters that they do
// not have.
const letter = String.raw`[^\x00-@\[-^\x60{-\x7f]`;
const letterOrDigit = String.raw`[^\x00-/:-@\[-^\x60{-\x7f]`;
/** Also `-`, `.`, `/` and `:`. */
const wordCharacter = String.raw`[^\x00-,;-@\[-^\x60{-\x7f]`;
const blanks = String.raw`[ \t\r]*`;
const identifier = `${letter}${letterOrDigit}*`;
const settingName = String.raw`${identifier}(?:\.${identifier})?(?!${wordCharacter})`;
/** A value that looks like the name of an extension's setting needs quotes. */
const word = String.raw`(?!${identifier}\.${identifier}(?!${wordCharacter}))${letter}${wordCharacter}*`;
const integer = '[-+]?(?:0x[0-9a-fA-F]+(?:[g-zG-Z][a-zA-Z]*)?|[0-9]+[a-zA-Z]*)';
const real = String.raw`[-+]?[0-9]*\.[0-9]*(?:[eE][-+]?[0-9]+)?`;

/** Matches a line with a setting. The groups are the name, a quoted value and a plain value. */
const settingPattern = new RegExp(
  String.raw`^${blanks}(${settingName})(?:${blanks}=)?${blanks}(?:'((?:[^'\\]|\\.|'')*)'|(${word}|${integer}|${real}))${blanks}(?:#.*)?$`,
  's',
);

/**
 * Returns the settings in the text of a configuration file. Skips invalid lines, although the server would not start
 * with them.
 */
export function parseConfigText(text: string): readonly ConfigLine[] {
  return text.split('\n').flatMap((content, index) => {
    const [, key, quoted, plain] = settingPattern.exec(content) ?? [];
    if (key === undefined) return [];
    const name = key.replaceAll(/[A-Z]+/g, (letters) => letters.toLowerCase());
    return [{ name, value: plain ?? unescapeConfigValue(quoted ?? ''), line: index + 1 }];
  });
}

const escapeSequences: Readonly<Record<string, string>> = { b: '\b', f: '\f', n: '\n', r: '\r', t: '\t' };

/**
 * Decodes the doubled quotes and the backslash escapes inside a quoted value. An octal escape is a byte, and a zero
 * ends the value.
 */
function unescapeConfigValue(text: string): string {
  const bytes = encodeLosslessly(text).toString('latin1');
  const unescaped = bytes.replaceAll(/''|\\([0-7]{1,3}|.)/gs, (_, escape: string | undefined) => {
    if (escape === undefined) return "'";
    return /^[0-7]/.test(escape)
      ? String.fromCharCode(parseInt(escape, 8) & 0xff)
      : (getOwn(escapeSequences, escape) ?? escape);
  });
  return decodeLosslessly(Buffer.from(unescaped.replace(/\0.*/s, ''), 'latin1'));
}

export function quoteConfigValue(value: string): string {
  return `'${value.replaceAll(/['\\]/g, '$&$&').replaceAll('\n', '\\n')}'`;
}

/**
 * Returns a configuration file without the settings that `isUnwanted` selects. `content` is the whole line, with its
 * comment.
 */
export function removeConfigLines(text: string, isUnwanted: (setting: ConfigLine, content: string) => boolean): string {
  const lines = text.split(/(?<=\n)/);
  const unwanted = parseConfigText(text).filter((setting) => isUnwanted(setting, lines[setting.line - 1] ?? ''));
  const numbers = new Set(unwanted.map(({ line }) => line));
  return lines.filter((_, index) => !numbers.has(index + 1)).join('');
}

export function appendConfigLines(text: string, lines: readonly string[]): string {
  const complete = text === '' || text.endsWith('\n') ? text : `${text}\n`;
  return complete + lines.map((line) => `${line}\n`).join('');
}

/**
 * Returns true if PostgreSQL reads the value of a boolean setting as on. PostgreSQL accepts every unique prefix of its
 * words.
 */
export const isTrueSetting = (value = ''): boolean => /^(on|t|tr|tru|true|y|ye|yes|1)$/i.test(value);
