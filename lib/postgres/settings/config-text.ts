// Parses the lines of a PostgreSQL configuration file like the server's own scanner.
// https://www.postgresql.org/docs/current/config-setting.html; src/backend/utils/misc/guc-file.l
export type ConfigLine = {
  /** The name in lower case, because names are case-insensitive. */
  readonly name: string;
  readonly value: string;
  /** The number of the line. The first line is 1. */
  readonly line: number;
};

const letterClass = 'A-Za-z_\\u0080-\\uffff';
const namePattern = `[${letterClass}][${letterClass}0-9]*`;
const settingPattern = new RegExp(
  `^\\s*(${namePattern}(?:\\.${namePattern})?)(?![${letterClass}0-9])(?:\\s*=)?\\s*(?:'((?:[^'\\\\]|\\\\.|'')*)'|([^\\s'#=]+))\\s*(?:#.*)?$`,
  's',
);

/** Returns the settings in the text of a configuration file. Skips invalid lines, although the server would not start with them. */
export function parseConfigText(text: string): readonly ConfigLine[] {
  return text.split('\n').flatMap((content, index) => {
    const [, key, quoted, plain] = settingPattern.exec(content) ?? [];
    if (key === undefined) return [];
    return [{ name: key.toLowerCase(), value: plain ?? unescapeConfigValue(quoted ?? ''), line: index + 1 }];
  });
}

const escapeSequences: Readonly<Record<string, string>> = { b: '\b', f: '\f', n: '\n', r: '\r', t: '\t' };

/** Decodes the doubled quotes and the backslash escapes inside a quoted value. */
function unescapeConfigValue(text: string): string {
  return text.replaceAll(/''|\\([0-7]{1,3}|.)/g, (_, escape: string | undefined) => {
    if (escape === undefined) return "'";
    return /^[0-7]/.test(escape)
      ? String.fromCharCode(parseInt(escape, 8) & 0xff)
      : (escapeSequences[escape] ?? escape);
  });
}

/** Quotes a value for a configuration file. https://www.postgresql.org/docs/current/config-setting.html */
export function quoteConfigValue(value: string): string {
  return `'${value.replaceAll(/['\\]/g, '$&$&')}'`;
}

/** Returns true if PostgreSQL reads the value of a boolean setting as on. PostgreSQL accepts every unique prefix of its words. */
export const isTrueSetting = (value = ''): boolean => /^(on|t|tr|tru|true|y|ye|yes|1)$/i.test(value);
