import { expect, it } from '@jest/globals';
import { findHistoryEntries } from '../../../../operate/history/entries.ts';
import type { LoggedEvent } from '../../../../operate/history/signs.ts';

const of = (
  kind: 'promoted' | 'lost' | 'resigned' | 'found primary' | 'in standby',
  seconds: number,
  node = 'db1',
): LoggedEvent => ({ kind, node, atMs: seconds * 1000 });
const request: LoggedEvent = {
  kind: 'requested',
  by: 'anna on db2',
  plan: 'db2 is promoted when it has all WAL',
  atMs: 8_900_000,
};

it.each<[string, readonly LoggedEvent[], string]>([
  [
    'a standby was cut off before',
    [of('promoted', 0), of('lost', 8900), of('found primary', 8950), of('resigned', 8995)],
    'switchover at 8995',
  ],
  ['a plan was confirmed before the crash', [of('promoted', 0), request, of('lost', 8990)], 'failover at 8990'],
  [
    'the primary has survived an earlier sign',
    [of('promoted', 0), of('in standby', 100), of('lost', 8990)],
    'failover at 8990',
  ],
  [
    'this node has missed a promotion',
    [of('promoted', 0, 'db2'), of('found primary', 500), of('lost', 8990)],
    'failover at 8990',
  ],
])('the cause of a promotion is right if %s', (_, signs, expected) => {
  const entries = findHistoryEntries([...signs, of('promoted', 9000, 'db2')]);
  expect(entries.map(({ kind, atMs }) => `${kind} at ${atMs / 1000}`).at(-1)).toBe(expected);
});
