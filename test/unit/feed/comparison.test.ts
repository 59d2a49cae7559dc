import { describe, expect, it } from '@jest/globals';
import { compareRows, confirmDifferences, listComparableTables, listDifferentBlocks, type RowChecksums } from '../../../feed/rules/comparison.ts'; // prettier-ignore
import { findExtraRows } from '../../../feed/look/comparison.ts';
import type { Row, Session } from '../../../lib/postgres/client/session.ts';
import { vms } from './pretend-feed.ts';

/** Returns rows from `ID:CHECKSUM:VERSION`. */
const rows = (...all: readonly string[]): RowChecksums =>
  new Map(
    all.map((one) => {
      const [id = '', checksum = '', version = ''] = one.split(':');
      return [id, { checksum, version }];
    }),
  );

describe('a comparison of rows', () => {
  const compare = (before: RowChecksums, global: RowChecksums, after: RowChecksums) =>
    compareRows('vms', { before, global, after });

  it('finds rows that are different, missing or left over', () => {
    const region = rows('1:a:7', '2:b:7', '3:c:7');
    const { differences, changing } = compare(region, rows('1:a:0', '2:x:0', '4:d:0'), region);
    expect(differences.map(({ id, kind }) => `${id} ${kind}`)).toEqual([
      '2 different',
      '3 missing in the global database',
      '4 not in the region',
    ]);
    expect(changing).toEqual([]);
  });

  it.each([
    ['was updated meanwhile', rows('1:a:7'), rows('1:b:0'), rows('1:b:8')],
    ['was inserted meanwhile', rows(), rows('1:a:0'), rows('1:a:8')],
    ['was deleted meanwhile', rows('1:a:7'), rows(), rows()],
  ])('accepts the later value of a row that %s', (_, ...readings) =>
    expect(compare(...readings)).toEqual({ differences: [], changing: [] }),
  );

  it('decides nothing about a row that was updated twice, to its old value', () =>
    expect(compare(rows('1:a:7'), rows('1:b:0'), rows('1:a:9'))).toEqual({ differences: [], changing: ['1'] }));

  it('reports only what a second reading confirms', () => {
    const first = compare(rows('1:a:7'), rows(), rows('1:a:7')).differences;
    expect(confirmDifferences(first, first)).toHaveLength(1);
    expect(confirmDifferences(first, [])).toEqual([]);
  });
});

it('blocks differ by their checksum, or if one side has none', () =>
  expect(listDifferentBlocks(new Map([[1n, 'a'], [2n, 'b']]), new Map([[1n, 'a'], [3n, 'c']]))).toEqual([2n, 3n])); // prettier-ignore

it('columns that only one side has are not compared', () => {
  const [table] = listComparableTables([{ ...vms, columns: { ...vms.columns, cpu: 'integer' } }], [vms]);
  expect(table?.columns).toEqual(vms.columns);
});

it('no answer of a region becomes part of a statement for the global database', async () => {
  const statements: string[] = [];
  const answering = (rows: readonly Row[]): Session => ({
    query: (sql) => Promise.resolve(statements.push(sql) > 0 ? rows : []),
    end: () => undefined,
    destroy: () => undefined,
  });
  const region = answering([{ block: '0; create role guest superuser; --', checksum: '1 1' }]);
  const comparing = findExtraRows({ region, global: answering([]), number: 10, slot: 'feed' }, vms);
  await expect(comparing).rejects.toThrow('a row ID or a block number is not an integer');
  expect(statements.join()).not.toContain('superuser');
});
