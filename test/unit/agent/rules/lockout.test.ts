// A server that works, but gives the agent no session.
import { describe, expect, it } from '@jest/globals';
import { decide } from '../../../../agent/decide.ts';
import type { Snapshot } from '../../../../agent/snapshot.ts';
import { describeStep } from '../../../../agent/steps.ts';
import type { ClusterNode } from '../../../../lib/pacemaker/cib/state.ts';
import { aCall, anAnswer, aNode, aPrimary, aSnapshotOfEachState, history, streaming } from '../pretend-region.ts';

const primary = (name: string) =>
  aNode(name, { score: '1000', dataStatus: 'LATEST', status: 'PRI', timeline: history }, { role: 'Promoted' });
const standby = (name: string, values = {}, state = {}) =>
  aNode(name, { score: '100', dataStatus: 'STREAMING|SYNC', ...values }, state);
const sync = aCall({ rep_mode: 'sync' });
const probe = aCall({}, { OCF_RESKEY_CRM_meta_interval: '0' });
const out = ['set dataStatus of db2 to DISCONNECT', 'set score of db2 to -INFINITY'];

function inRegion(
  state: 'locked' | 'full' | 'primary',
  nodes: readonly ClusterNode[],
  changes: Partial<Snapshot> = {},
): Snapshot {
  const cluster = { nodes: Object.fromEntries(nodes.map((node) => [node.name, node])), quorate: true, fencing: true };
  return { ...aSnapshotOfEachState[state], cluster, ...changes };
}

/** `steps` lacks the record of the cause. */
function monitor(snapshot: Snapshot, call = aCall()) {
  const { steps, then, because } = decide('monitor', snapshot, call);
  const isRecord = (step: string) => step.startsWith('set obstacle of db1');
  const all = steps.map(describeStep);
  return { then, code: because?.code, steps: all.filter((step) => !isRecord(step)), isRecorded: all.some(isRecord) };
}

describe.each([
  ['locked', 'AGENT_LOCKED_OUT', 'LOGIN_REFUSED'],
  ['full', 'CONNECTIONS_FULL', 'FULL'],
] as const)('a %s server', (state, code, kind) => {
  const beside = (peer: ClusterNode, changes: Partial<Snapshot> = {}) =>
    inRegion(state, [primary('db1'), peer], { syncNames: ['db2'], sendsNoWal: false, ...changes });

  it('stays the primary, and leaves a standby that may stream as it is', () =>
    expect(monitor(beside(standby('db2')), sync)).toEqual({ then: 'promoted', code, steps: [], isRecorded: true }));

  it('keeps running without replication', () =>
    expect(monitor(inRegion(state, []), aCall({ rep_mode: 'none' }))).toMatchObject({ then: 'success', code }));

  it('is a rogue beside the promoted node only if it runs as a primary', () => {
    const nodes = [standby('db1'), primary('db2')];
    expect(monitor(inRegion(state, nodes))).toMatchObject({
      then: 'generic',
      code: 'PROMOTED_BY_HAND',
      steps: ['set score of db1 to -INFINITY', 'write PGSQL.lock'],
    });
    expect(monitor(inRegion(state, nodes, { standbySignal: true }))).toMatchObject({
      then: 'success',
      code,
      isRecorded: true,
    });
  });

  it('goes alone only when the absent standby has its record', () => {
    expect(monitor(beside(standby('db2'), { sendsNoWal: true }), sync)).toMatchObject({
      steps: out,
      then: 'look again',
    });
    const stopped = standby('db2', { dataStatus: 'DISCONNECT', score: '-INFINITY', status: 'STOP' });
    expect(monitor(beside(stopped), sync).steps).not.toContain('write rep_mode.conf');
    expect(monitor(beside(stopped, { peerRecords: { db2: { db2: 'DISCONNECT' } } }), sync).steps).toEqual([
      'write rep_mode.conf',
      'reload server',
    ]);
  });

  it.each([
    ['member', false],
    ['down', true],
  ])('with a lost standby that is expected as %s goes alone: %s', (expected, isAlone) => {
    const lost = standby('db2', {}, { online: false, inMembership: false, expected });
    expect(monitor(beside(lost, { sendsNoWal: true }), sync).steps.includes('write rep_mode.conf')).toBe(isAlone);
  });

  it('records a standby as out once its WAL receiver is overdue', () => {
    expect(monitor(beside(standby('db2', { receiverLost: '100' }))).steps).toEqual([]);
    expect(monitor(beside(standby('db2', { receiverLost: 'overdue' }))).steps).toEqual(out);
  });

  it.each([
    { values: {}, steps: ['set receiverLost of db1 to 100'] },
    { values: { receiverLost: '71' }, steps: [] },
    { values: { receiverLost: '70' }, steps: ['set receiverLost of db1 to overdue'] },
    { values: { receiverLost: 'overdue' }, receives: true, steps: ['delete receiverLost of db1'] },
    { values: {}, isKeptOut: false, steps: [] },
  ])(
    'has a standby that reports, and never withdraws itself: %j',
    ({ values, receives = false, isKeptOut = true, steps }) => {
      const upstream = aNode(
        'db2',
        { timeline: history, ...(isKeptOut ? { obstacle: `${kind}: no` } : {}) },
        { role: 'Promoted' },
      );
      const session = { answer: anAnswer({ walReceiver: receives }) };
      const snapshot = inRegion('primary', [standby('db1', values), upstream], {
        session,
        standbySignal: true,
        nowMs: 100_000,
      });
      expect(monitor(snapshot).steps.filter((step) => /receiverLost|score|dataStatus/.test(step))).toEqual(steps);
    },
  );

  it('records an asynchronous standby as out if no WAL is sent', () =>
    expect(monitor(beside(standby('db2'), { sendsNoWal: true })).steps).toEqual(out));
});

it('no standby stays promotable if the limit of its lag cannot be checked', () =>
  expect(
    monitor(inRegion('locked', [primary('db1'), standby('db2')]), aCall({ maximum_lag_on_failover: '1000' })).steps,
  ).toEqual(out));

it('a locked standby leaves the election, and its primary does not make it a candidate', () => {
  expect(monitor(inRegion('locked', [standby('db1', { xlogLoc: '01' })], { standbySignal: true })).steps).toEqual([
    'set score of db1 to -INFINITY',
    'delete xlogLoc of db1',
  ]);
  const session = { answer: aPrimary({ senders: [streaming] }) };
  const nodes = [primary('db1'), standby('db2', { obstacle: 'LOGIN_REFUSED: no' })];
  expect(monitor(inRegion('primary', nodes, { session })).steps).toContain('set score of db2 to -INFINITY');
});

it('a probe fails only in a region that this agent has never run, so that a migration returns', () => {
  expect(monitor(inRegion('locked', [primary('db1')]), probe).then).toBe('promoted');
  expect(monitor(inRegion('locked', [aNode('db1', { dataStatus: 'LATEST' })]), probe)).toMatchObject({
    then: 'generic',
    code: 'AGENT_LOCKED_OUT',
  });
});

it.each([
  ['sync', out],
  ['async', []],
])('a demotion in mode %s changes an asynchronous candidate by %j', (mode, expected) => {
  const snapshot = inRegion('primary', [primary('db1'), standby('db2', { dataStatus: 'STREAMING|ASYNC' })]);
  const steps = decide('demote', snapshot, aCall({ rep_mode: mode })).steps.map(describeStep);
  expect(steps.filter((step) => step.includes('db2'))).toEqual(expected);
});
