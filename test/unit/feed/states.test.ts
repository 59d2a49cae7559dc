import { expect, it } from '@jest/globals';
import { findAutomaticRepairObstacle } from '../../../feed/rules/continuity.ts';
import { countRestarts } from '../../../feed/rules/copy-progress.ts';
import { findCopyError, listStuckTables, type CopySample } from '../../../feed/rules/states/failing-copy.ts';

const copy = { table: 'vms', state: 'd', worker: undefined, rows: undefined };

it.each<[string, Partial<CopySample>, boolean]>([
  ['has started, and has no process', {}, true],
  ['fails beside another copy', { workers: [7] }, true],
  ['fails on a server that counts no errors', { errors: undefined }, true],
  ['cannot begin', { copies: [{ ...copy, state: 'i' }] }, true],
  ['was interrupted without an error', { errors: 0 }, false],
  ['runs after an earlier error', { copies: [{ ...copy, worker: 7 }], workers: [7] }, false],
  ['waits for its turn', { copies: [{ ...copy, state: 'i' }], workers: [7] }, false],
])('a copy that %s', (_, facts, isStuck) => {
  const sample = { copies: [copy], workers: [], errors: 3, ...facts };
  expect(listStuckTables([sample, sample, sample])).toEqual(isStuck ? ['vms'] : []);
});

it('a long copy fails until it has passed the row of its last error', () => {
  const log =
    '[1] ERROR:  duplicate key\n[1] DETAIL:  Key exists.\n[1] CONTEXT:  COPY vms, line 900\n[2] LOG:  exited\n';
  expect(findCopyError(log, { ...copy, rows: 899 })).toBe('duplicate key: Key exists.');
  expect(findCopyError(log, { ...copy, rows: 901 })).toBeUndefined();
  expect(findCopyError(log, { ...copy, table: 'vm' })).toBeUndefined();
});

it.each([
  ['an upgrade', '8 7 5', true],
  ['a dump of upgraded data', '9 7 5', false],
  ['an upgrade of other data', '8 6 5', false],
  ['an upgrade of earlier data', '8 7 4', false],
])('the automatic repair after %s', (_, upgrade, isAllowed) => {
  const record = { system: '7', timeline: 5, isCompared: true };
  const facts = { record, region: { system: '8', timeline: 2, upgrade }, slot: undefined, globalTimeline: 1 };
  expect(findAutomaticRepairObstacle(facts, true) === undefined).toBe(isAllowed);
});

it.each([
  ['advances', { copiedBytes: 60 }, 2],
  ['has a new error', { copiedBytes: 60, errors: 1 }, 3],
  ['falls back on a server that counts no errors', { copiedBytes: 10 }, 3],
  ['finishes a table', { copiedTables: 1, errors: 1 }, 0],
])('counts the restarts of a copy that %s', (_, change, restarts) => {
  const before = { tables: 2, copiedTables: 0, streamingTables: 0, bytes: 100, copiedBytes: 50, errors: 0 };
  expect(countRestarts(2, before, { ...before, ...change })).toBe(restarts);
});
