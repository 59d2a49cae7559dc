// How long a promotion waits for the unsent WAL of a crashed primary.
import { expect, it } from '@jest/globals';
import { fetchUnsentWal } from '../../../../agent/rules/election/unsent-wal.ts';
import { aCall, anAnswer, aNode, aSnapshot } from '../pretend-region.ts';

it.each([
  ['sync', {}, { limitMs: 2000, must: false }],
  // A promotion that gives up fails, and clients then wait for a minute.
  ['async', {}, { limitMs: 15_000, must: true }],
  ['async', { fetchSeconds: 3 }, { limitMs: 3000, must: true }],
] as const)('in mode %s with %j, the fetch has %j', (mode, set, expected) => {
  const nodes = { db1: aNode('db1', { walSources: 'db1 db2' }), db2: aNode('db2', { dataStatus: 'LATEST' }) };
  const snapshot = aSnapshot({ cluster: { nodes, quorate: true, fencing: true, ...set } });
  expect(fetchUnsentWal(anAnswer(), { snapshot, call: aCall({ rep_mode: mode }) })).toMatchObject([expected]);
});
