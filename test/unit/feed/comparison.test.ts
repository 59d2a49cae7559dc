import { describe, expect, it } from '@jest/globals';
import { findExtraRows } from '../../../feed/look/rows/differences.ts';
import {
  compareRows,
  confirmDifferences,
  listDifferentBlocks,
  type RowStates,
} from '../../../feed/rules/rows/comparison.ts';
import { pairTables } from '../../../feed/rules/rows/table-pair.ts';
import type { Row, Session } from '../../../lib/postgres/client/session.ts';
import { vms } from './pretend-feed.ts';

/** Returns rows from `ID:CHECKSUM:VERSION`. */
const rows = (...all: readonly string[]): RowStates =>
  new Map(
    all.map((one) => {
      const [id = '', checksum = '', version = ''] = one.split(':');
      return [id, { checksum, version, count: 1, bytes: 9, label: id, isOwn: true }];
    }),
  );

describe('a comparison of rows', () => {
  const compare = (before: RowStates, global: RowStates, after: RowStates) =>
    compareRows(['1', '2', '3', '4'], { before, global, after });

  it('finds rows that are different, missing or left over', () => {
    const region = rows('1:a:7', '2:b:7', '3:c:7');
    const { differences, changing } = compare(region, rows('1:a:0', '2:x:0', '4:d:0'), region);
    expect(differences.map(({ key, kind }) => `${key} ${kind}`)).toEqual([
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
    expect(compare(rows('1:a:7'), rows('1:b:0'), rows('1:a:9'))).toMatchObject({
      differences: [],
      changing: [{ key: '1' }],
    }));

  it('reports only what a second reading confirms', () => {
    const first = compare(rows('1:a:7'), rows(), rows('1:a:7')).differences;
    expect(confirmDifferences(first, first)).toHaveLength(1);
    expect(confirmDifferences(first, [])).toEqual([]);
  });
});

it('blocks differ by their checksum, or if one side has none', () =>
  expect(
    listDifferentBlocks(
      new Map([
        [1, 'a'],
        [2, 'b'],
      ]),
      new Map([
        [1, 'a'],
        [3, 'c'],
      ]),
    ),
  ).toEqual([2, 3]));

it('columns that only one side has are not compared', () => {
  const region = { ...vms, columns: { ...vms.columns, cpu: 'integer' } };
  expect(pairTables({ region, global: vms }, {}, 'true').columns).toEqual(['id', 'name']);
});

it('no answer of a region becomes part of a statement for the global database', async () => {
  const statements: string[] = [];
  const answering = (rows: readonly Row[]): Session => ({
    query: (sql) => Promise.resolve(statements.push(sql) > 0 ? rows : []),
    end: () => undefined,
    destroy: () => undefined,
  });
  const region = answering([{ block: '0; create role guest superuser; --', checksum: '1 1' }]);
  const comparing = findExtraRows(
    { region, global: answering([]), number: 10, slot: 'feed' },
    pairTables({ region: vms, global: vms }, {}, 'true'),
  ).next();
  await expect(comparing).rejects.toThrow('answer is invalid: 0.block');
  expect(statements.join()).not.toContain('superuser');
});
