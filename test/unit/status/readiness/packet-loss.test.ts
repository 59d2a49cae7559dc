import { expect, it } from '@jest/globals';
import { findLossyNetworks } from '../../../../status/judge/cluster/daemons.ts';
import { createLossCounter } from '../../../../watcher/measure/packet-loss.ts';
import { aRegion, aView, primary, standby } from '../../operate/roles/pretend-view.ts';

it.each([
  ['a steady loss', [0, 14, 28, 42], true],
  ['a loss with one good period', [0, 14, 34, 48, 62], true],
  ['a loss that has ended', [0, 14, 28, 42, 62, 82], false],
  ['one short cut', [0, 20, 32, 44, 64], false],
  ['a reboot of the peer', [0, 10, 10, 10, 20], false],
  ['late answers', [0, 19, 38, 57, 80], false],
  ['a restart of Corosync', [900, 0, 20, 40, 60], false],
])('judges %s, with 20 pings in a period', (_, answered, isLossy) => {
  const statistics = answered.map(
    (count, n) =>
      `stats.knet.node2.link0.rx_pong_packets (u64) = ${count}\nstats.knet.node2.link0.tx_ping_packets (u64) = ${20 * n}\n`,
  );
  expect(statistics.map(createLossCounter()).at(-1)).toEqual(isLossy ? ['node2.link0'] : []);
});

it('names both ends of a lossy link', () => {
  const view = aView({ nodes: [primary('db1', { corosyncId: '1' }), standby('db2', { corosyncId: '2' })] });
  const measurements = { db1: { lossy_links: { value: [] } }, db2: { lossy_links: { value: ['node1.link0'] } } };
  expect(findLossyNetworks(aRegion(view, { measurements })).map(({ says }) => says)).toEqual([
    expect.stringContaining('between db1 and db2 loses packets'),
  ]);
});

it.each(['tx_ping_packets', 'rx_pong_packets', 'mtu'])('gives no verdict on a link that has only %s', (key) => {
  expect(() => createLossCounter()(`stats.knet.node2.link0.${key} (u64) = 20\n`)).toThrow(/node2\.link0/);
});
