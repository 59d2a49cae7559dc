// Finds a password in a password file of libpq. https://www.postgresql.org/docs/current/libpq-pgpass.html
// The package pg has its own reader, but takes the file's path only from an environment variable, which child processes would inherit.

type PasswordQuery = { readonly host: string; readonly port: string; readonly database: string; readonly user: string };

/** Returns the password in the first matching line; undefined if none matches. */
export function findPassword(text: string, { host, port, database, user }: PasswordQuery): string | undefined {
  const lines = text.split('\n').filter((line) => line !== '' && !line.startsWith('#'));
  const fitting = lines
    .map(splitFields)
    .find(
      (line) =>
        line.length === 5 && [host, port, database, user].every((value, n) => line[n] === '*' || line[n] === value),
    );
  return fitting?.[4];
}

/** Splits a line at its colons. A backslash escapes the next character. */
function splitFields(line: string): readonly string[] {
  const parts = [''];
  for (const [text] of line.matchAll(/\\.|[^]/g)) {
    if (text === ':') parts.push('');
    else parts.push(`${parts.pop() ?? ''}${text.length > 1 ? text.slice(1) : text}`);
  }
  return parts;
}
