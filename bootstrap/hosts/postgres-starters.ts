// Selects the starters of PostgreSQL (node/facts/starters.ts) that concern a data directory. Pure.
import type { PostgresStarter } from '../../node/facts/starters.ts';

const removeTrailingSlash = (path: string): string => path.replace(/\/+$/, '');

/**
 * systemd shows a command without its quotes, so a directory in a command is known only up to its first blank or quote.
 */
function mayBeSameDirectory(found: string, data: string): boolean {
  return (
    removeTrailingSlash(found) === removeTrailingSlash(data) || found.replaceAll('\\', '') === data.split(/[\s"']/)[0]
  );
}

/**
 * Returns the units and files that start PostgreSQL on this data directory. A unit or file that names no data directory
 * is included, because it might use this directory.
 */
export function selectStartersForData(starters: readonly PostgresStarter[], data: string): readonly PostgresStarter[] {
  return starters.filter((one) => one.data === undefined || mayBeSameDirectory(one.data, data));
}
