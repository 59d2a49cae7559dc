// Checks whether the tables of a region can be fed into the global database.
import { getOwn } from '../../../lib/own-property.ts';
import type { GlobalFacts, IdRange, Table } from '../facts.ts';
import { findRegionOfId } from '../region-ids.ts';
import { findSchemaDifferences } from '../schema-differences.ts';
import { type InspectedRegion, type FeedProblem, unless, formatNames } from './finding.ts';

type TableProblems = { readonly errors: readonly FeedProblem[]; readonly warnings: readonly FeedProblem[] };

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
  return {
    errors: [...findTableProblems(region), ...judgeDifferences(true)],
    warnings: [...judgeDifferences(false), ...findUniqueIndexRisks(region, global)],
  };
}

function findTableProblems({ facts, tables, number, filters, publication }: InspectedRegion): readonly FeedProblem[] {
  const names = (all: readonly Table[]) => formatNames(all.map(({ name }) => name));
  const anonymous = tables.filter(({ hasIdentity }) => !hasIdentity);
  const strays = Object.entries(facts.ids).filter(
    ([name, range]) => tables.some((one) => one.name === name) && !isRangeInRegion(range, number),
  );
  return [
    ...unless(tables.length > 0, 'NO_TABLES', `the publication ${publication} has no tables`, 'correct exclude_tables'),
    ...unless(
      anonymous.length === 0,
      'IDENTITY',
      `without a primary key, an UPDATE or DELETE in the region would fail: ${names(anonymous)}`,
      'add a primary key, set a replica identity (alter table … replica identity full), or exclude the tables',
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
