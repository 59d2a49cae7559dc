// With election=published, one action holds the whole election.
import { describe, expect, it } from '@jest/globals';
import { decide } from '../../../../../agent/decide.ts';
import { mergeWithCachedCib } from '../../../../../agent/look/peer-records.ts';
import type { Snapshot } from '../../../../../agent/snapshot.ts';
import type { ClusterNode } from '../../../../../lib/pacemaker/cib/state.ts';
import { aCall, aNode, anAnswer, aSnapshotOfEachState, history } from '../../pretend-region.ts';

const position = '0000000003000000';
const standby = (name: string, values: Parameters<typeof aNode>[1] = {}, changes: Partial<ClusterNode> = {}) =>
  aNode(name, { status: 'HS:alone', score: '-INFINITY', ...values }, { role: 'Unpromoted', ...changes });
const published = { xlogLoc: position, history };
const formerPrimary = standby('db3', { dataStatus: 'LATEST', status: 'STOP' });
const fenced = aNode(
  'db3',
  { dataStatus: 'LATEST', score: '1000' },
  { online: false, inMembership: false, expected: 'down' },
);
const buildCluster = (nodes: readonly ClusterNode[]) => ({
  nodes: Object.fromEntries(nodes.map((node) => [node.name, node])),
  quorate: true,
  fencing: true,
});

type World = {
  readonly nodes: readonly ClusterNode[];
  readonly snapshot?: Partial<Snapshot>;
  /** Meta variables of the call, without their prefix. */
  readonly meta?: Record<string, string>;
  readonly parameters?: Record<string, string>;
};

/** Returns `wait`, or the code with which the action of db1 ends. */
function findOutcome(action: 'monitor' | 'notify', { nodes, snapshot, meta = {}, parameters }: World) {
  const variables = { notify_type: 'post', notify_operation: 'demote', notify_demote_uname: 'db3' };
  const entries = Object.entries({ ...(action === 'notify' ? variables : {}), ...meta });
  const env = Object.fromEntries(entries.map(([name, value]) => [`OCF_RESKEY_CRM_meta_${name}`, value]));
  const session = { answer: anAnswer({ walReceiver: false }) };
  const cluster = buildCluster([standby('db1'), ...nodes]);
  const seen = { ...aSnapshotOfEachState.standby, session, cluster, remainingMs: 57_000, ...snapshot };
  const { steps, then, because } = decide(
    action,
    seen,
    aCall({ node_list: 'db1 db2 db3', election: 'published', ...parameters }, env),
  );
  if (then === 'success') return because?.code;
  expect(steps.at(-1)).toMatchObject({ do: 'wait', rereadsCib: true });
  return 'wait';
}

const stopping = { notify_stop_uname: 'db3' };
const lost = { ...fenced, expected: 'member' } as const;
const startingPeer = (dataStatus: string) => aNode('db3', { dataStatus }, { isStarting: true });
const replaying = { session: { answer: anAnswer({ walReceiver: false, received: undefined }) } };
const quorum = { rep_mode: 'sync', synchronous_standbys: '1' };
const receiving = { session: { answer: anAnswer() } };
const starting = { ...aSnapshotOfEachState.starting, cluster: buildCluster([standby('db1'), standby('db2'), fenced]) };

describe('a monitor', () => {
  it.each<[string, World, string]>([
    ['waits for a running standby', { nodes: [standby('db2'), fenced] }, 'wait'],
    ['waits for almost five seconds', { nodes: [standby('db2'), fenced], snapshot: { remainingMs: 52_001 } }, 'wait'],
    [
      'counts a round after five seconds',
      { nodes: [standby('db2'), fenced], snapshot: { remainingMs: 52_000 } },
      'POSITIONS_CHANGED',
    ],
    [
      'uses at most half of a short timeout',
      { nodes: [standby('db2'), fenced], snapshot: { remainingMs: 1600 }, meta: { timeout: '4000' } },
      'POSITIONS_CHANGED',
    ],
    [
      'does not wait again in later rounds',
      { nodes: [standby('db2'), fenced], snapshot: { notes: [`db1 ${position}\n`] } },
      'COUNTING',
    ],
    ['does not wait as a probe', { nodes: [standby('db2'), fenced], meta: { interval: '0' } }, 'POSITIONS_CHANGED'],
    [
      'does not wait with election=rounds',
      { nodes: [standby('db2'), fenced], parameters: { election: 'rounds' } },
      'POSITIONS_CHANGED',
    ],
    [
      'does not delay the promotion of a candidate',
      { nodes: [standby('db2', { score: '100' }), fenced] },
      'POSITIONS_CHANGED',
    ],
    [
      'does not delay the promotion of a winner',
      { nodes: [standby('db2', { score: '1000' }), fenced] },
      'POSITIONS_CHANGED',
    ],
    [
      'counts rounds for a stopped former primary',
      { nodes: [standby('db2', published), formerPrimary] },
      'POSITIONS_CHANGED',
    ],
    [
      'counts rounds for a node that has not started',
      { nodes: [standby('db2', published), aNode('db3')] },
      'POSITIONS_CHANGED',
    ],
    [
      'counts rounds while a Pacemaker starts',
      { nodes: [standby('db2', published), aNode('db3', {}, { online: false, expected: 'down' })] },
      'POSITIONS_CHANGED',
    ],
    [
      'looks again while a WAL receiver runs',
      { nodes: [standby('db2', published), fenced], snapshot: receiving },
      'wait',
    ],
    [
      'does not wait while WAL still arrives',
      {
        nodes: [standby('db1', { xlogLoc: '0000000002000000' }), standby('db2', published), fenced],
        snapshot: receiving,
      },
      'POSITIONS_CHANGED',
    ],
    ['publishes nothing before a fencing', { nodes: [standby('db2', published), lost] }, 'UNPROVEN'],
    [
      'publishes nothing while the last primary starts',
      { nodes: [standby('db2', published), startingPeer('LATEST')] },
      'PRIMARY_STARTING',
    ],
    [
      'counts rounds while a standby starts',
      { nodes: [standby('db2', published), startingPeer('STREAMING|ASYNC')] },
      'POSITIONS_CHANGED',
    ],
    [
      'waits for the own replay as a voter',
      { nodes: [standby('db2', published), fenced], snapshot: replaying, parameters: quorum },
      'wait',
    ],
    [
      'publishes no replay position as a voter',
      {
        nodes: [standby('db2', published), fenced],
        snapshot: replaying,
        parameters: { ...quorum, election: 'rounds' },
      },
      'REPLAYING',
    ],
    [
      'withdraws a position from before a restart',
      { nodes: [standby('db1', published), standby('db2'), fenced], snapshot: replaying, parameters: quorum },
      'REPLAYING',
    ],
    [
      'takes the replay position of a locked voter',
      { nodes: [standby('db2', published), fenced], snapshot: { ...replaying, lock: true }, parameters: quorum },
      'ELECTED',
    ],
    [
      'takes the replay position without voters',
      { nodes: [standby('db2', published), fenced], snapshot: replaying },
      'ELECTED',
    ],
    ['decides when all have published', { nodes: [standby('db2', published), fenced] }, 'ELECTED'],
  ])('%s', (_, world, outcome) => expect(findOutcome('monitor', world)).toBe(outcome));
});

describe('the notification after a demotion', () => {
  it.each<[string, World, string | undefined]>([
    ['elects after a fencing', { nodes: [standby('db2', published), fenced] }, 'ELECTED'],
    [
      'elects without a crashed primary',
      { nodes: [standby('db2', published), formerPrimary], meta: stopping },
      'ELECTED',
    ],
    [
      'elects although another node has won a tie',
      { nodes: [standby('db2', { ...published, score: '1000' }), fenced] },
      'ELECTED',
    ],
    [
      'waits for a primary that is a standby now',
      { nodes: [standby('db2', published), standby('db3', { dataStatus: 'LATEST' })] },
      'wait',
    ],
    [
      'counts rounds for a primary that will restart',
      { nodes: [standby('db2', published), formerPrimary], meta: { ...stopping, notify_start_uname: 'db3' } },
      'POSITIONS_CHANGED',
    ],
    [
      'counts rounds for another stopped node',
      { nodes: [standby('db2', { status: 'STOP' }), formerPrimary], meta: stopping },
      'POSITIONS_CHANGED',
    ],
    [
      'waits for the own server after its demotion',
      { nodes: [], snapshot: starting, meta: { notify_demote_uname: 'db1' } },
      'wait',
    ],
    ['does not wait for another own start', { nodes: [], snapshot: starting }, undefined],
    [
      'does not wait for an own server that is dead',
      { nodes: [], snapshot: { ...starting, postmaster: undefined }, meta: { notify_demote_uname: 'db1' } },
      undefined,
    ],
    [
      'waits for two seconds only',
      { nodes: [standby('db2'), fenced], snapshot: { remainingMs: 55_000 } },
      'POSITIONS_CHANGED',
    ],
    [
      'holds no election on a node that stops',
      { nodes: [standby('db2', published), fenced], meta: { notify_stop_uname: 'db1' } },
      undefined,
    ],
    [
      'holds no election beside a candidate',
      { nodes: [standby('db2', { ...published, score: '100' }), fenced] },
      undefined,
    ],
    [
      'holds no election beside a primary',
      { nodes: [standby('db2', published, { role: 'Promoted' }), fenced] },
      undefined,
    ],
    ['holds no election without the CIB', { nodes: [], snapshot: { cluster: undefined } }, undefined],
    [
      'holds no election with election=rounds',
      { nodes: [standby('db2', published), fenced], parameters: { election: 'rounds' } },
      undefined,
    ],
  ])('%s', (_, world, outcome) => expect(findOutcome('notify', world)).toBe(outcome));
});

describe('an election that reads the CIB again', () => {
  it('keeps only the transient attributes of its own node', () => {
    const known = buildCluster([standby('db1', published), standby('db2')]);
    const now = buildCluster([standby('db1', { dataStatus: 'DISCONNECT' }), standby('db2', published)]);
    expect(mergeWithCachedCib(known, now, { action: 'monitor', call: aCall() })).toEqual(
      buildCluster([standby('db1', { ...published, dataStatus: 'DISCONNECT' }), standby('db2', published)]),
    );
  });
});
