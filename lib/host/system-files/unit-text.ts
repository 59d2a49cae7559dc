// Formats the text of systemd's units, and quotes values for them. systemd.syntax(7), systemd.service(5).
import { OperationalError } from '../processes/exec.ts';

/** A list is for a directive that systemd splits into words, such as a command or a list of paths. */
type Value = string | number | readonly string[];

/** Directives in their order. A text stands for finished lines, such as a comment or a sandbox. */
export type Directives = Readonly<Record<string, Value>> | string;

type Section = Directives | Directives[];
type Unit = Readonly<{ comment?: string; Unit?: Section; Service?: Section; Timer?: Section; Install?: Section }>;

export const startAtBoot = { WantedBy: 'multi-user.target' } as const;
export const startWithTimers = { WantedBy: 'timers.target' } as const;

/** Returns the text of a unit or a drop-in. Throws `OperationalError` if a value has a control character. */
export function formatUnit({ comment, ...sections }: Unit): string {
  const texts = Object.entries(sections).map(
    ([name, section]) => `[${name}]\n${[section].flat().map(formatDirectives).join('\n')}\n`,
  );
  return (comment === undefined ? '' : `# ${comment}\n`) + texts.join('\n');
}

/** Returns one line for each directive, without a final newline. */
export function formatDirectives(directives: Directives): string {
  if (typeof directives === 'string') return directives.trimEnd();
  return Object.entries(directives)
    .map(([name, value]) => `${name}=${formatValue(name, value)}`)
    .join('\n');
}

function formatValue(name: string, value: Value): string {
  const text = typeof value === 'object' ? formatWords(name, value) : String(value);
  if (/\p{Cc}|\\$/u.test(text))
    throw new OperationalError(
      `${name} of a systemd unit cannot have a control character or a final backslash: ${JSON.stringify(text)}`,
    );
  return text.replaceAll('%', '%%');
}

/** systemd expands variables only in the arguments of a command. */
function formatWords(name: string, words: readonly string[]): string {
  return words
    .map((word, n) => (name.startsWith('Exec') && n > 0 ? word.replaceAll('$', '$$$$') : word))
    .map(quoteWord)
    .join(' ');
}

/** Unlike a shell, systemd reads a backslash as an escape between single quotes too. */
function quoteWord(word: string): string {
  return /^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll(/['\\]/g, '\\$&')}'`;
}
