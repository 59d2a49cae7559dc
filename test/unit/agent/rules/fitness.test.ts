import { expect, it } from '@jest/globals';
import { runAction } from '../../../../agent/loop.ts';
import type { ClusterNode } from '../../../../lib/pacemaker/cib/state.ts';
import {
  aCall,
  anAnswer,
  aNode,
  aPrimary,
  aSnapshotOfEachState,
  history,
  PretendRegion,
  streaming,
} from '../pretend-region.ts';

const standby = (name: string, values: Parameters<typeof aNode>[1]) =>
  aNode(name, { score: '-INFINITY', ...values }, { role: 'Unpromoted' });
const clusterOf = (...nodes: ClusterNode[]) => ({
  nodes: Object.fromEntries(nodes.map((node) => [node.name, node])),
  quorate: true,
  fencing: true,
});
const [same, less] = ['0000000003000000', '0000000002000000'];

it.each<[string, string, Parameters<typeof aNode>[1], string]>([
  ['has less WAL', 'published', { xlogLoc: less }, '1000 in monitor 1'],
  ['is elected', 'published', { xlogLoc: same, score: '1000' }, '100 in monitor 1'],
  ['never takes its score', 'published', { xlogLoc: same }, '100 in monitor 6'],
  ['never ends its rounds', '', { xlogLoc: same }, '100 in monitor 6'],
])('an unfit standby gets a score if the fit one %s', async (_, ...[election, rival, expected]) => {
  const cluster = clusterOf(standby('db1', { unfit: 'X' }), standby('db2', rival));
  const region = new PretendRegion({
    ...aSnapshotOfEachState.standby,
    session: { answer: anAnswer({ walReceiver: false }) },
    cluster,
  });
  const findScore = () => region.story.find((step) => step.startsWith('set score'));
  let monitors = 0;
  for (; monitors < 10 && findScore() === undefined; monitors++)
    await runAction('monitor', aCall(election === '' ? {} : { election }), region);
  expect(`${findScore() ?? ''} in monitor ${monitors}`).toBe(`set score of db1 to ${expected}`);
});

it.each([
  [{ unfit: 'X' }, {}, 'db3'],
  [{}, {}, 'db2'],
  [{}, { unfit: 'X' }, 'db2'],
  [{ unfit: 'X' }, { unfit: 'X' }, 'db2'],
  [{ unfit: 'X' }, { obstacle: 'LOGIN_REFUSED: x' }, 'db2'],
])('a replacement of %j by %j ends with %s alone', async (db2, db3, stays) => {
  const syncNames = ['db2', 'db3'];
  const senders = syncNames.map((applicationName) => ({ ...streaming, applicationName, syncState: 'SYNC' }));
  const answer = aPrimary({ senders, synchronousStandbyNames: 'FIRST 2 ("db2", "db3")' });
  const dataStatus = 'STREAMING|SYNC';
  const primary = aNode('db1', { score: '1000', dataStatus: 'LATEST', timeline: history }, { role: 'Promoted' });
  const cluster = clusterOf(primary, standby('db2', { dataStatus, ...db2 }), standby('db3', { dataStatus, ...db3 }));
  const region = new PretendRegion({ ...aSnapshotOfEachState.primary, session: { answer }, syncNames, cluster });
  await runAction('monitor', aCall({ rep_mode: 'sync', node_list: 'db1 db2 db3' }), region);
  expect(region.now.syncNames).toEqual([stays]);
});
