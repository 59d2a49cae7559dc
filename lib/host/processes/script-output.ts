// Parses the output of the scripts that inspect a node: lines of the form `key value`, and `end` as the last line.
import { OperationalError, type Result } from './exec.ts';

export type ScriptOutput = {
  /** Returns the value of the last output line with this key; undefined if no line has it. */
  readonly one: (key: string) => string | undefined;
  /** Returns the values of all output lines with this key. */
  readonly all: (key: string) => readonly string[];
  /** Like `all`, with each value split into its words. */
  readonly rows: (key: string) => readonly (readonly string[])[];
  /** Reads lines of the form `key NAME WORD…`, and returns the words by name. */
  readonly lists: (key: string) => Readonly<Record<string, readonly string[]>>;
};

/** Parses the output of a script. Throws `OperationalError` if the script failed or its last line is not `end`. */
export function parseScriptOutput({ code, stdout, stderr, failure }: Result): ScriptOutput {
  const lines = stdout.split('\n');
  if (code !== 0 || lines.at(-1) !== '' || lines.at(-2) !== 'end') {
    const why = failure ?? `exit code ${String(code)}`;
    throw new OperationalError(
      `the output of the host is incomplete (${why}): ${stderr.trim().split('\n').at(-1) ?? ''}`,
    );
  }
  const pairs = lines.slice(0, -2).map((line): [string, string] => {
    const blank = line.indexOf(' ');
    return blank < 0 ? [line, ''] : [line.slice(0, blank), line.slice(blank + 1)];
  });
  const all = (key: string) => pairs.filter(([name]) => name === key).map(([, value]) => value);
  const rows = (key: string) => all(key).map((value) => value.split(' ').filter((word) => word !== ''));
  const lists = (key: string) => Object.fromEntries(rows(key).map(([name = '', ...words]) => [name, words]));
  return { one: (key) => all(key).at(-1), all, rows, lists };
}

/** Decodes base64 to text; returns undefined for an empty or missing value. */
export function decodeBase64(base64: string | undefined): string | undefined {
  return base64 === undefined || base64 === '' ? undefined : Buffer.from(base64, 'base64').toString('utf8');
}
