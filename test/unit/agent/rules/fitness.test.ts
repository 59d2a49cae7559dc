import { expect, it } from '@jest/globals';
import { decide } from '../../../../agent/decide.ts';
import { runAction } from '../../../../agent/loop.ts';
import { parseRepModeConf } from '../../../../agent/rules/sync/sync-names.ts';
import type { Snapshot } from '../../../../agent/snapshot.ts';
import { describeStep } from '../../../../agent/steps.ts';
import type { ClusterNode } from '../../../../lib/pacemaker/cib/state.ts';
import type { StandbySender } from '../../../../lib/postgres/server/queries.ts';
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
])('an unfit standby gets a score if the fit one %s', async (_, election, rival, expected) => {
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

type Standbys = {
  readonly names: readonly string[];
  readonly db2?: Parameters<typeof aNode>[1];
  readonly db3?: Parameters<typeof aNode>[1];
  /** The sender of db3. */
  readonly sender?: Partial<StandbySender>;
  readonly later?: Snapshot['laterSenders'];
  readonly parameters?: Record<string, string>;
};

/** Returns the names that a monitor of the primary writes; undefined if they stay. db2 has all WAL. */
function decideNames({ names, db2, db3, sender, later, parameters = {} }: Standbys): readonly string[] | undefined {
  const call = aCall({ rep_mode: 'sync', node_list: 'db1 db2 db3', go_alone: 'unproven', ...parameters });
  const named = call.parameters.synchronous_standbys > 0 ? 'QUORUM' : 'SYNC';
  const selectState = (name: string) => (names.includes(name) ? named : 'ASYNC');
  const senders = [
    { ...streaming, syncState: selectState('db2') },
    { ...streaming, applicationName: 'db3', syncState: selectState('db3'), ...sender },
  ];
  const cluster = clusterOf(
    aNode('db1', { score: '1000', dataStatus: 'LATEST', timeline: history }, { role: 'Promoted' }),
    standby('db2', { dataStatus: `STREAMING|${selectState('db2')}`, ...db2 }),
    standby('db3', { dataStatus: `STREAMING|${selectState('db3')}`, ...db3 }),
  );
  const session = { answer: aPrimary({ senders }) };
  const { steps } = decide(
    'monitor',
    { ...aSnapshotOfEachState.primary, session, syncNames: names, cluster, laterSenders: later },
    call,
  );
  const write = steps.findLast((step) => step.do === 'write file');
  return write && parseRepModeConf(write.content);
}

const unfit = { unfit: 'X' };
const behind = { flushed: 0x2000000n };
const late = { ...behind, flushLagMs: 4000 };
const ago = (state: string, ms: number) => ({ replacement: `${state} ${aSnapshotOfEachState.primary.nowMs - ms}` });
const quorum = (count: number) => ({ parameters: { synchronous_standbys: `${count}` } });
const hanging = { dataStatus: 'STREAMING|ASYNC', syncPoint: '0000000003000001' };
const both = ['db2', 'db3'];

it.each<[string, Standbys, readonly string[] | undefined]>([
  ['a standby with all WAL joins an unfit one', { names: ['db2'], db2: unfit }, both],
  ['one that lags does not', { names: ['db2'], db2: unfit, sender: behind }, undefined],
  [
    'one that keeps up with a busy primary does',
    { names: ['db2'], db2: unfit, sender: behind, later: [{ ...streaming, applicationName: 'db3' }] },
    both,
  ],
  ['one that has failed does not', { names: ['db2'], db2: unfit, db3: ago('failed', 1e9) }, undefined],
  ['one that hangs gets a moment', { names: both, db2: unfit, db3: { ...hanging, ...ago('since', 1000) } }, undefined],
  ['and then leaves', { names: both, db2: unfit, db3: { ...hanging, ...ago('since', 4000) } }, ['db2']],
  ['the unfit one stays while the other lags', { names: both, db2: unfit, sender: behind }, undefined],
  [
    'it returns if its replacement holds up commits',
    { names: ['db3'], db2: unfit, db3: ago('since', 1e6), sender: late },
    ['db3', 'db2'],
  ],
  [
    'and the replacement leaves',
    { names: ['db3', 'db2'], db2: unfit, db3: ago('failed', 1000), sender: late },
    ['db2'],
  ],
  ['it does not displace a standby that never replaced it', { names: ['db3'], db2: unfit, sender: late }, undefined],
  ['an unfit voter stays while the other lags', { names: both, db2: unfit, sender: behind, ...quorum(1) }, undefined],
  ['it does not return for a brief lag', { names: ['db3'], db2: unfit, sender: behind, ...quorum(1) }, undefined],
  ['it returns if commits wait', { names: ['db3'], db2: unfit, sender: late, ...quorum(1) }, ['db3', 'db2']],
  ['and then stays', { names: both, db2: unfit, db3: ago('failed', 1e9), ...quorum(1) }, undefined],
  ['a voter that lags does not raise the quorum', { names: ['db2'], sender: behind, ...quorum(2) }, undefined],
  [
    'nor does it join beside external standbys',
    { names: ['db2'], sender: behind, parameters: { external_standby_node_list: 'far' } },
    undefined,
  ],
])('%s', (_, standbys, names) => expect(decideNames(standbys)).toEqual(names));

const out = { dataStatus: 'DISCONNECT' };
const lineage = (end: string) => ({ lineage: `${history} ${end} - -` });

it.each<[string, Parameters<typeof aNode>[1], ClusterNode, boolean]>([
  ['may be elected', {}, aNode('db2', {}, { online: false }), true],
  ['is out, and the last primary is down', out, aNode('db2', { dataStatus: 'LATEST' }, { online: false }), false],
  ['is out, and the last primary is back', out, standby('db2', { dataStatus: 'LATEST' }), false],
  ['is chosen by an administrator', { ...out, acceptLoss: 'all' }, aNode('db2', {}, { online: false }), true],
  ['has yet to be compared', out, standby('db2', out), true],
  ['has the most WAL', { ...out, ...lineage(same) }, standby('db2', { ...out, ...lineage(less) }), true],
  ['has less WAL', { ...out, ...lineage(less) }, standby('db2', { ...out, ...lineage(same) }), false],
])('whether a full standby that %s loses its sessions', (_, own, peer, loses) => {
  const snapshot = { ...aSnapshotOfEachState.full, standbySignal: true, cluster: clusterOf(standby('db1', own), peer) };
  expect(decide('monitor', snapshot, aCall()).steps.map(describeStep).includes('end sessions')).toBe(loses);
});
