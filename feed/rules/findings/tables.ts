// Checks whether the tables of a region can be fed into the global database.
import { revealHiddenCharacters } from '../../../lib/host/files/saved-text.ts';
import { getOwn } from '../../../lib/own-property.ts';
import { compareSelections } from '../desired/differences.ts';
import type { GlobalFacts, IdRange, Table } from '../facts.ts';
import { findRegionOfId, idsPerRegion } from '../region-ids.ts';
import { findSchemaDifferences } from '../schema-differences.ts';
import { type InspectedRegion, type FeedProblem, unless, formatNames } from './finding.ts';
import { isSubscribed, findPublication } from '../desired/setup.ts';
import { findOwnRows, findStatedRows } from '../rows/ownership.ts';

type TableProblems = { readonly errors: readonly FeedProblem[]; readonly warnings: readonly FeedProblem[] };

const formatTables = (tables: readonly Table[]): string => formatNames(tables.map(({ name }) => name));

export function collectTableProblems(region: InspectedRegion, global: GlobalFacts): TableProblems {
  const differences = findSchemaDifferences(region.tables, global.tables);
  const judgeDifferences = (isFatal: boolean): readonly FeedProblem[] =>
    differences
      .filter((one) => one.isFatal === isFatal)
      .map(({ table, text }) => [
        'SCHEMA',
        `${table}: ${text}`,
        'bring both databases to the same version of the application, or exclude the table',
      ]);
  // Rows with the right IDs show that the application may not use the sequence.
  const isUnproven = ({ name }: Table): boolean =>
    getOwn(region.facts.ids, name) === undefined && !isSubscribed(region.setup, name);
  return {
    errors: [...findTableProblems(region), ...findStraySequences(region, isUnproven), ...judgeDifferences(true)],
    warnings: [
      ...judgeDifferences(false),
      ...findUniqueIndexRisks(region, global),
      ...findStraySequences(region, (table) => !isUnproven(table)),
      ...findUnclaimedTables(region, global),
      ...findUnmatchedKeys(region, global),
    ],
  };
}

function findTableProblems(region: InspectedRegion): readonly FeedProblem[] {
  const { facts, tables, number, filters, publication } = region;
  const anonymous = tables.filter(({ identity }) => identity !== 'full' && identity.length === 0);
  const strays = Object.entries(facts.ids).filter(
    ([name, range]) =>
      tables.some((one) => one.name === name) &&
      findStatedRows(region, name) === undefined &&
      !isRangeInRegion(range, number),
  );
  return [
    ...unless(tables.length > 0, 'TABLES', `the publication ${publication} has no tables`, 'correct exclude_tables'),
    ...unless(
      anonymous.length === 0,
      'IDENTITY',
      `without a primary key, an UPDATE or DELETE in the region would fail: ${formatTables(anonymous)}`,
      'add a primary key that is not deferrable, set a replica identity (alter table … replica identity full), or exclude the tables',
    ),
    ...unless(
      strays.length === 0,
      'IDS',
      `IDs do not belong to the region: ${formatNames(strays.map(([name, range]) => `${name} (${range?.join(' to ')})`))}`,
      'correct the number of the region; two regions with the same IDs cannot be merged',
    ),
    ...unless(
      Object.keys(filters).length === 0 || facts.version >= 150000,
      'ROW_FILTER',
      'row filters need PostgreSQL 15',
      'remove row_filters, or upgrade the region',
    ),
    ...unless(
      facts.rejection === undefined || facts.version < 150000,
      'ROW_FILTER',
      `the server rejects the row filters: ${facts.rejection}`,
      'use only columns of the primary key, or set replica identity full for the table',
    ),
  ];
}

function isRangeInRegion(range: IdRange, region: number): boolean {
  return range === undefined || range.every((id) => findRegionOfId(id) === region);
}

function findUniqueIndexRisks({ tables }: InspectedRegion, global: GlobalFacts): readonly FeedProblem[] {
  const unique = tables.filter(({ name }) => (getOwn(global.uniqueWithoutId, name) ?? []).length > 0);
  const names = unique.map(({ name }) => `${name} (${getOwn(global.uniqueWithoutId, name)?.join(', ')})`);
  return unless(
    unique.length === 0,
    'UNIQUE',
    `the feed stops if two regions have the same value in these unique indexes without id: ${formatNames(names)}`,
    'make sure that the values differ, or drop these indexes in the global database',
  );
}

function findStraySequences(region: InspectedRegion, isJudged: (table: Table) => boolean): readonly FeedProblem[] {
  const { facts, setup, number } = region;
  const strays = region.tables.filter(isJudged).filter(({ name }) => {
    const ancestors = setup.catalog.find((table) => table.name === name)?.ancestors ?? [];
    const value = [name, ...ancestors].map((one) => getOwn(facts.sequences, one)).find((one) => one !== undefined);
    return value !== undefined && findRegionOfId(value) !== number && findStatedRows(region, name) === undefined;
  });
  return unless(
    strays.length === 0,
    'IDS',
    `the sequence of the column id is outside the region’s range in ${formatTables(strays)}`,
    `make id a bigint, and restart its sequence above the highest ID; for an empty table: alter sequence … as bigint restart ${BigInt(number) * BigInt(idsPerRegion) + 1n}`,
  );
}

function findUnclaimedTables(region: InspectedRegion, global: GlobalFacts): readonly FeedProblem[] {
  const unclaimed = region.tables.filter((table) => findOwnRows(region, table, global) === undefined);
  return unless(
    unclaimed.length === 0,
    'REGION_ROWS',
    `a repair cannot tell which rows are the region’s in ${formatTables(unclaimed)}`,
    'set region_rows for these tables in each region of the feed file',
  );
}

/** The global server finds a changed row by its own table's key, so the region must send each column of that key. */
function findUnmatchedKeys({ tables }: InspectedRegion, global: GlobalFacts): readonly FeedProblem[] {
  const unmatched = tables.filter(({ name, identity }) => {
    const other = global.tables.find((table) => table.name === name);
    if (other === undefined || identity === 'full' || identity.length === 0) return false;
    const needed = other.identity === 'full' ? other.key : other.identity;
    return needed.length === 0 || needed.some((column) => !identity.includes(column));
  });
  return unless(
    unmatched.length === 0,
    'IDENTITY',
    `an UPDATE or DELETE can stop the feed, because the global table lacks the region’s key: ${formatTables(unmatched)}`,
    'give the global table the same primary key or replica identity',
  );
}

function listUnknownNames({ facts }: InspectedRegion, names: readonly string[]): readonly string[] {
  return names
    .filter((name) => !facts.tables.some((table) => table.name === name))
    .map((name) => revealHiddenCharacters(name));
}

/**
 * Finds names in the feed file that match no table. With such a name, the feed would send rows that an administrator
 * wanted to leave out.
 */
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
