// Checks the feed file for names that match no table. With such a name, the feed would send rows that an administrator
// wanted to leave out.
import { revealHiddenCharacters } from '../../../lib/host/files/saved-text.ts';
import { compareSelections } from '../desired/differences.ts';
import { findPublication } from '../desired/setup.ts';
import { formatNames, unless, type FeedProblem, type InspectedRegion } from './finding.ts';

function listUnknownNames({ facts }: InspectedRegion, names: readonly string[]): readonly string[] {
  return names
    .filter((name) => !facts.tables.some((table) => table.name === name))
    .map((name) => revealHiddenCharacters(name));
}

export function findUnknownTables(region: InspectedRegion): readonly FeedProblem[] {
  const { excludedByName, filters, claims, number } = region;
  const stated = claims.find((claim) => claim.number === number)?.conditions;
  const unknown = listUnknownNames(region, [...excludedByName, ...Object.keys({ ...filters, ...stated })]);
  return unless(
    unknown.length === 0,
    'TABLES',
    `these names in exclude_tables, row_filters or region_rows match no table: ${formatNames(unknown)}`,
    'write each name in its exact case, without schema or SQL quotes',
  );
}

/**
 * Returns an error if an existing feed would lift the exclusion or the row filter of a table that may only have been
 * renamed.
 */
export function findRenamedTables(region: InspectedRegion): readonly FeedProblem[] {
  const { setup, excludedByName, filters } = region;
  if (setup.subscription === undefined) return [];
  const { added, refiltered } = compareSelections(findPublication(setup), setup.wanted);
  const unfiltered = refiltered.filter((name) => setup.wanted.tables.get(name)?.filter === undefined);
  const judge = (key: string, unknown: readonly string[], opened: readonly string[]): readonly FeedProblem[] =>
    unless(
      unknown.length === 0 || opened.length === 0,
      'TABLES',
      `init would send more rows of these tables, and one may be the new name of ${formatNames(unknown)}: ${formatNames(opened)}`,
      `correct the names in ${key}; if no table was renamed, add --update-tables`,
    );
  return [
    ...judge('exclude_tables', listUnknownNames(region, excludedByName), added),
    ...judge('row_filters', listUnknownNames(region, Object.keys(filters)), unfiltered),
  ];
}
