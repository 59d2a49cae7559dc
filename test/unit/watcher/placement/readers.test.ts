import { expect, it } from '@jest/globals';
import type { NodeView } from '../../../../lib/pacemaker/cib/region-view.ts';
import { addLagSample, emptyLagMemory, chooseReadersNode } from '../../../../watcher/act/placement/readers-rules.ts';
import { describeReaders, findReadersWarnings } from '../../../../status/judge/cluster/placement.ts';
import { aView, primary, standby } from '../../operate/roles/pretend-view.ts';

const vip = { id: 'ro', address: '10.77.0.101', maxLagSeconds: 30, on: undefined };
const lsnAt = (second: number): bigint => BigInt(10_000 + Math.round(second)) * 1000n + 1n;

/** Returns the moves of one hour, each as `SECOND NODE`. `lagAt` returns undefined while a standby does not stream. */
function listMoves(
  lagAt: (second: number, node: string) => number | undefined,
  nodes: readonly NodeView[] = [standby('db2')],
): string[] {
  const standbys = nodes.map(({ name }) => name);
  const moves: string[] = [];
  let memory = emptyLagMemory;
  let chosen: string | undefined;
  for (let second = 0; second < 3600; second += 3) {
    const replayed = new Map(
      standbys.flatMap((name) => {
        const lag = lagAt(second, name);
        return lag === undefined ? [] : [[name, lsnAt(second - lag)] as const];
      }),
    );
    memory = addLagSample(
      memory,
      { atMs: second * 1000, flushed: lsnAt(second), replayed },
      { standbys, limitMs: 30_000 },
    );
    const marked = nodes.map((node) =>
      node.name === chosen ? { ...node, attributes: { 'cfha-serves-readers': 'yes' } } : node,
    );
    const next = chooseReadersNode(aView({ nodes: [primary('db1'), ...marked] }), vip, memory).standby;
    if (next !== chosen) moves.push(`${second} ${next ?? 'primary'}`);
    chosen = next;
  }
  return moves;
}

it('leaves a standby whose replay stands, and returns after a longer trial', () => {
  expect(listMoves((s) => (s > 99 && s < 300 ? s - 99 : 0))).toEqual(['15 db2', '135 primary', '330 db2']);
});

it('does not trust a standby that was behind before the first sample', () => {
  expect(listMoves(() => 1000)).toEqual([]);
});

it('moves once if the lag hovers around the limit', () => {
  expect(listMoves((s) => (s < 99 ? 0 : 32 + 8 * Math.sin(s / 20)))).toHaveLength(2);
});

it('gives up on a standby that falls behind every two minutes', () => {
  expect(listMoves((s) => Math.max(0, (s % 120) - 70))).toHaveLength(6);
});

it('bears a short disconnection, but no long one', () => {
  expect(listMoves((s) => ((s > 99 && s < 110) || s > 300 ? undefined : 0))).toEqual(['15 db2', '318 primary']);
});

it('leaves a usable standby only for a reader', () => {
  const lagAt = (s: number, node: string) => (node === 'db2' && s < 99 ? undefined : 0);
  expect(listMoves(lagAt, [standby('db2'), standby('db3')])).toEqual(['15 db3']);
  expect(listMoves(lagAt, [standby('db2', { reader: { delaySeconds: 0 } }), standby('db3')])).toEqual([
    '15 db3',
    '114 db2',
  ]);
});

it.each([
  { reader: { delaySeconds: 1 } },
  { online: false },
  { standby: true },
  { attributes: { 'fail-count-ro#start_0': 'INFINITY' } },
])('never chooses a node with %j', (changes) => {
  expect(listMoves(() => 0, [standby('db2', changes)])).toEqual([]);
});

it.each([
  ['db1', 'at 10.77.0.101 (db1, the primary): db2 lags', 0],
  ['db2', 'at 10.77.0.101 (db2), but belongs on db1: db2 lags', 1],
  [undefined, '10.77.0.101 is on no node, but belongs on db1: db2 lags', 1],
])('the status shows the address on %s', (on, says, warnings) => {
  const view = aView({ readersVip: { ...vip, on } });
  const facts = { measurements: { db1: { readers: { value: { because: 'db2 lags' }, role: 'Promoted' } } } };
  expect(describeReaders(view, facts)?.says).toBe(says);
  expect(findReadersWarnings(view, facts)).toHaveLength(warnings);
});
