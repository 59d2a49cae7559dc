import { expect, it, jest } from '@jest/globals';
import type { PreferredRole } from '../../../../cli/declaration.ts';
import type { Reply } from '../../../../lib/host/relay/caller-end.ts';
import { chooseNode } from '../../../../cli/relay/node-choice.ts';
import type { Greeting } from '../../../../lib/host/relay/messages.ts';

jest.useFakeTimers();

type TimedReply = readonly [seconds: number, reply: Reply];

const greet = (cluster?: Greeting['cluster']): Greeting => ({ region: 'dc1', node: '', cluster });
const healthy = greet({ quorate: true, primary: 'DB1', standby: 'db2' });
const dead: TimedReply = [10, { problem: 'timed out' }];

/** Returns the chosen node and the simulated time of the choice, or why there is none. */
async function choose(role: PreferredRole, ...replies: readonly TimedReply[]): Promise<unknown> {
  const began = jest.now();
  const nodes = replies.map(([seconds, reply], index) => ({
    name: `db${index + 1}`,
    reply: new Promise<Reply>((resolve) => setTimeout(() => resolve(reply), seconds * 1000)),
  }));
  const choosing = chooseNode(nodes, { region: 'dc1', role }).then((choice) =>
    'node' in choice ? `${choice.node.name} after ${(jest.now() - began) / 1000} s` : choice,
  );
  await jest.runAllTimersAsync();
  return choosing;
}

it('the preferred node is chosen, even if another is faster', async () => {
  expect(await choose('primary', [2, healthy], [1, healthy])).toBe('db1 after 2 s');
  expect(await choose('standby', [1, healthy], [2, healthy])).toBe('db2 after 2 s');
});

it('a dead node is awaited only briefly, and only while the cluster counts on it', async () => {
  expect(await choose('primary', [1, healthy], dead)).toBe('db1 after 1 s');
  expect(await choose('standby', dead, [1, greet({ quorate: true })])).toBe('db2 after 1 s');
  expect(await choose('primary', dead, [1, healthy])).toBe('db2 after 5 s');
});

it('a node without quorum is the last resort', async () => {
  const cutOff = greet({ quorate: false, primary: 'db1' });
  expect(await choose('primary', [1, cutOff], [20, healthy])).toBe('db2 after 20 s');
  expect(await choose('primary', [2, cutOff], [1, greet()], dead)).toBe('db1 after 10 s');
});

it('a host that is not the file’s node is never chosen', async () => {
  expect(await choose('primary', [1, { ...healthy, region: 'dc2' }], [1, { ...healthy, node: 'db7' }], dead)).toEqual({
    problems: ['db1: that host belongs to the region "dc2"', 'db2: that host is the node "db7"', 'db3: timed out'],
    isWrongRegion: true,
  });
});
