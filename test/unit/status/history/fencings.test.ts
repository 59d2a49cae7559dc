import { expect, it } from '@jest/globals';
import { findHistoryEntries } from '../../../../status/history/entries.ts';
import { parseLoggedEvents, type LoggedEvent } from '../../../../status/history/signs.ts';

const fencedBy = (node: string) =>
  `Operation 'reboot' targeting db1 by ${node} for (null).cfha-watcher.917@${node}: OK`;
const remember = (atMs: number): LoggedEvent => ({
  kind: 'fenced',
  node: 'db1',
  by: 'db2',
  client: 'pcs',
  ok: true,
  atMs,
});

function tell(lines: Record<number, string>, remembered: readonly LoggedEvent[] = []) {
  const logged = Object.entries(lines).map(([atMs, text]) => ({ atMs: Number(atMs), text, node: 'db2', program: '' }));
  return findHistoryEntries(parseLoggedEvents(logged, { resource: 'postgresql', vip: undefined }, remembered));
}

const failover = {
  1000: 'the primary is db1',
  44_128: '[TOTEM ] Token has not been received in 6000 ms',
  48_400: fencedBy('db2'),
  48_490: 'Node db1 state is now lost',
  50_082: fencedBy('db3'),
  67_558: 'Result of promote operation for postgresql on db2: ok',
};

it('two watchers that fence the primary cause one failover, which began with its silence', () =>
  expect(tell(failover)).toMatchObject([{ kind: 'failover', from: 'db1', atMs: 44_128 }]));

it.each([48_000, 49_000, 55_000])('a node whose Pacemaker remembers that fencing at %i tells the same', (atMs) =>
  expect(tell(failover, [remember(atMs)])).toEqual(tell(failover)),
);

it('a fencing that the logs lack is reported', () =>
  expect(tell(failover, [remember(500_000)])[1]).toMatchObject({ kind: 'fencing', atMs: 500_000 }));

it('names the watcher that has fenced a standby', () =>
  expect(tell({ 1000: fencedBy('db2') })).toMatchObject([{ kind: 'fencing', by: 'cfha-watcher.917' }]));
