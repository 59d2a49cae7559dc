// Adds or removes the lines in postgresql.conf that include the files of the agent and the region's settings.
import { appendConfigLines, quoteConfigValue, removeConfigLines } from '../../../lib/postgres/settings/config-text.ts';

const marker = '# added by pgsql RA';

/** The line that bootstrap writes. */
export const regionIncludeLine = "include_if_exists 'cfha.conf'";

const selectDirective = (file: string): string =>
  file.endsWith('/logical_wait.conf') ? 'include_if_exists' : 'include';
const formatIncludeLine = (file: string): string => `${selectDirective(file)} ${quoteConfigValue(file)} ${marker}`;

/** Every monitor asks this, so the text is parsed only if it lacks the usual form of the line. */
export function hasIncludeLine(text: string, file: string): boolean {
  return text.includes(`\n${formatIncludeLine(file)}\n`) || changeIncludeLine(text, file, true) === text;
}

/**
 * Returns the text of the configuration file with or without the include line. The line has exactly the form that the
 * pgsql agent searches for. logical_wait.conf is included only if it exists, because a base backup can bring the line
 * to a node that lacks the file.
 */
export function changeIncludeLine(text: string, file: string, included: boolean): string {
  const directive = selectDirective(file);
  const without = removeConfigLines(
    text,
    ({ name, value }, content) => name === directive && value === file && content.trimEnd().endsWith(marker),
  );
  if (!included) return without;
  return without === text ? appendConfigLines(text, [formatIncludeLine(file)]) : text;
}

/**
 * Appends the missing lines for the agent's `files`. `withRegion`: first appends the line for cfha.conf, and repeats
 * the agent's present lines, whose settings must override that file.
 */
export function addIncludeLines(
  text: string,
  files: readonly string[],
  { withRegion }: { withRegion: boolean },
): string {
  const present = text.split('\n').filter((line) => line.startsWith('include') && line.endsWith(marker));
  const start = withRegion ? appendConfigLines(text, [regionIncludeLine, ...new Set(present)]) : text;
  return files.reduce((result, file) => changeIncludeLine(result, file, true), start);
}
