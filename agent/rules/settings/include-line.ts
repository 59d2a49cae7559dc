// Adds or removes the line in postgresql.conf that includes a file of the agent.
import { appendConfigLines, quoteConfigValue, removeConfigLines } from '../../../lib/postgres/settings/config-text.ts';

const marker = '# added by pgsql RA';

const selectDirective = (file: string): string =>
  file.endsWith('/logical_wait.conf') ? 'include_if_exists' : 'include';
const formatIncludeLine = (file: string): string => `${selectDirective(file)} ${quoteConfigValue(file)} ${marker}`;

/** Every monitor asks this, so the text is parsed only if it lacks the usual form of the line. */
export function hasIncludeLine(text: string, file: string): boolean {
  return text.includes(`\n${formatIncludeLine(file)}\n`) || changeIncludeLine(text, file, true) === text;
}

/**
 * Returns the text of the configuration file with or without the include line. The line has exactly the form that the pgsql agent searches
 * for. logical_wait.conf is included only if it exists, because a base backup can bring the line to a node that lacks the file.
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
