// Disables and enables single lines of cron's files and of rc.local. A disabled line stays in its file as a comment.

const disabledLinePrefix = '#cfha-migrate# ';
const disabledPattern = new RegExp(`^(: )?${disabledLinePrefix}`);

const isCronEntry = (line: string): boolean => /^\s*[\d*@]/.test(line);

/** Matches a line that runs one program, with nothing but redirections, `&` or `|| true` after it. */
const plainCallPattern = /^\s*["\w${}./-]+(\s+[\d&]?>>?\s*(&\d|[\w./-]+))*\s*(&|\|\|\s*true)?\s*(#.*)?$/;

/**
 * Whether the line with this number, counted from 1, can become a comment without a change to the meaning of other
 * commands.
 */
export function canDisableLine(lines: readonly string[], number: number): boolean {
  const line = lines[number - 1] ?? '';
  return isCronEntry(line) || (plainCallPattern.test(line) && lines[number - 2]?.endsWith('\\') !== true);
}

/**
 * Returns the text with these lines as comments. In a shell script each such line starts with the no-op `:`, because an
 * empty `if` branch is a syntax error.
 */
export function disableLines(text: string, numbers: readonly number[]): string {
  return text
    .split('\n')
    .map((line, n) => (numbers.includes(n + 1) ? `${isCronEntry(line) ? '' : ': '}${disabledLinePrefix}${line}` : line))
    .join('\n');
}

export const isDisabledLine = (line: string): boolean => disabledPattern.test(line);

/** Undoes `disableLines`. Any later change to other lines stays. */
export function enableLines(text: string): string {
  return text
    .split('\n')
    .map((line) => line.replace(disabledPattern, ''))
    .join('\n');
}
