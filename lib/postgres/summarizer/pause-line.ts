// The line of postgresql.auto.conf that pauses the WAL summarizer. As the last line of that file, it overrides every
// other file, and leaves an administrator's own line as it is. Pure.
import { parseConfigText } from '../settings/config-text.ts';
import { pauseCauses, type PauseCause, type SummarizerFiles } from './rule.ts';

/**
 * ALTER SYSTEM removes all comments, but keeps the spelling of each value. So the spelling marks the line as cfha's.
 */
const pausedValue = 'oFF';

/** For the rows of pg_file_settings: false for a pause, which is no setting of an administrator. */
export const isNoPauseSql = `(name, setting) IS DISTINCT FROM ('summarize_wal', '${pausedValue}')`;

/** Also a regular expression. */
export const pauseLinePattern = `summarize_wal = '${pausedValue}'`;

/** `newest`: the newest segment of pg_wal. After a failure, the summarizer gets none of that WAL again. */
export function formatPauseLine(cause: PauseCause, newest: string | undefined): string {
  const until = cause === 'failure' && newest !== undefined ? `, through segment ${newest}` : '';
  return `${pauseLinePattern} # cfha has paused the WAL summarizer${until}: ${pauseCauses[cause]}\n`;
}

/**
 * Returns the pause in the text of postgresql.auto.conf; undefined if there is none, or if a later line overrides it.
 */
export function parsePause(text: string): SummarizerFiles['pause'] {
  const last = parseConfigText(text).findLast(({ name }) => name === 'summarize_wal');
  if (last?.value !== pausedValue) return undefined;
  return { through: /through segment ([0-9A-F]{16})/.exec(text.split('\n')[last.line - 1] ?? '')?.[1] };
}

/** Returns where the pause lines are in the text, the last one first. A line includes its newline. */
export function locatePauseLines(text: string): readonly { readonly start: number; readonly end: number }[] {
  return [...text.matchAll(new RegExp(`^${pauseLinePattern}.*\\n?`, 'gm'))]
    .map(({ index, 0: line }) => ({ start: index, end: index + line.length }))
    .toReversed();
}
