// What a primary records of one standby: its data status, its score, and the status that an administrator reads.
import { describe, expect, it } from '@jest/globals';
import type { RuleArguments } from '../../../../../agent/decision.ts';
import {
  countSynchronousAfterChange,
  disqualifyPeers,
  isEligibleDataStatus,
  recordStandby,
  selectStandbyStatus,
} from '../../../../../agent/rules/sync/standby-record.ts';
import type { ClusterNode } from '../../../../../lib/pacemaker/cib/state.ts';
import { describeStep as inWords } from '../../../../../agent/steps.ts';
import { aCall, aNode, aSnapshot } from '../../pretend-region.ts';

const three = { rep_mode: 'sync', node_list: 'db1 db2 db3' };

function aContext(
  nodes: Readonly<Record<string, ClusterNode>>,
  parameters: Record<string, string> = three,
): RuleArguments {
  const cluster = { nodes: { db1: aNode('db1'), ...nodes }, quorate: true, fencing: true };
  return { snapshot: aSnapshot({ cluster }), call: aCall(parameters) };
}

it.each([
  ['STREAMING|SYNC', 'HS:sync'],
  ['STREAMING|QUORUM', 'HS:sync'],
  ['STREAMING|ASYNC', 'HS:async'],
  ['STREAMING|POTENTIAL', 'HS:potential'],
  ['CATCHUP|ASYNC', 'HS:connected'],
  ['DISCONNECT', undefined],
])('the data status %s has the status %s', (dataStatus, status) =>
  expect(selectStandbyStatus(dataStatus)).toBe(status),
);

it.each([
  [undefined, [true, true]],
  ['', [true, true]],
  ['LATEST', [true, true]],
  ['STREAMING|SYNC', [true, true]],
  ['STREAMING|QUORUM', [true, true]],
  ['STREAMING|ASYNC', [false, true]],
  ['STREAMING|POTENTIAL', [false, false]],
  ['DISCONNECT', [false, false]],
])('the record %s makes a node eligible in sync and in async mode: %j', (dataStatus, expected) => {
  const inMode = (rep_mode: string) => isEligibleDataStatus(dataStatus, aCall({ rep_mode }));
  expect([inMode('sync'), inMode('async')]).toEqual(expected);
});

describe('the record of a standby', () => {
  const known = { dataStatus: 'STREAMING|ASYNC', score: '-INFINITY', status: 'HS:async' } as const;
  const record = (dataStatus: string, db2: ClusterNode | undefined) =>
    recordStandby('db2', dataStatus, aContext(db2 === undefined ? {} : { db2 })).map(inWords);

  it('is its data status, its score and its status, in this order', () => {
    expect(record('STREAMING|SYNC', aNode('db2', known))).toEqual([
      'set dataStatus of db2 to STREAMING|SYNC',
      'set score of db2 to 100',
      'set status of db2 to HS:sync',
    ]);
    expect(record('DISCONNECT', aNode('db2', known))).toEqual(['set dataStatus of db2 to DISCONNECT']);
  });

  it('fails the action if its data status cannot be written', () => {
    const [first] = recordStandby('db2', 'DISCONNECT', aContext({ db2: aNode('db2', known) }));
    expect(first).toMatchObject({ key: 'dataStatus', must: true });
  });

  it.each([
    ['that its own agent has recorded as stopped', aNode('db2', { ...known, status: 'STOP' })],
    ['that its own agent does not know', aNode('db2', { ...known, status: 'UNKNOWN' })],
    ['of an offline node', aNode('db2', known, { online: false })],
  ])('leaves a status %s', (_, db2) => expect(record('STREAMING|SYNC', db2).join()).not.toContain('set status'));

  it('is not written for a node that the cluster does not have', () =>
    expect(record('STREAMING|SYNC', undefined)).toEqual([]));
});

it('voters are the other nodes with a synchronous record, and the node itself by its new one', () => {
  const voter = (name: string) => aNode(name, { dataStatus: 'STREAMING|QUORUM' });
  const context = aContext({ db2: voter('db2'), db3: voter('db3') });
  const count = (dataStatus: string) => countSynchronousAfterChange('db2', dataStatus, context);
  expect([count('STREAMING|QUORUM'), count('STREAMING|ASYNC')]).toEqual([2, 1]);
  expect(countSynchronousAfterChange('db2', 'STREAMING|SYNC', aContext({ db2: voter('db2') }))).toBe(1);
});

describe('a promotion rules the others out', () => {
  it('with all that an earlier role left in their records', () => {
    const values = { dataStatus: 'LATEST', score: '100', syncPoint: '0000000003000000', promoting: 'yes' } as const;
    const steps = disqualifyPeers(aContext({ db2: aNode('db2', values), db3: aNode('db3') }));
    expect(steps.map(inWords)).toEqual([
      'set dataStatus of db2 to DISCONNECT',
      'set score of db2 to -INFINITY',
      'delete syncPoint of db2',
      'delete promoting of db2',
      'set dataStatus of db3 to DISCONNECT',
    ]);
    expect(steps[0]).toMatchObject({ must: true });
  });

  it('but writes nothing of a node that the cluster does not have', () =>
    expect(disqualifyPeers(aContext({}))).toEqual([]));
});
