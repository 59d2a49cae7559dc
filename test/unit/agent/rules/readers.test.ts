import { describe, expect, it } from '@jest/globals';
import { decide } from '../../../../agent/decide.ts';
import { needsStandbyDivergenceCheck } from '../../../../agent/rules/rejoin/follow-failure.ts';
import { prepareStandbyStart } from '../../../../agent/rules/start.ts';
import type { Snapshot } from '../../../../agent/snapshot.ts';
import type { Step } from '../../../../agent/steps.ts';
import type { ClusterNode } from '../../../../lib/pacemaker/cib/state.ts';
import type { ServerStatus } from '../../../../lib/postgres/server/queries.ts';
import { aCall, aNode, anAnswer, aSnapshot, aSnapshotOfEachState, history } from '../pretend-region.ts';

const parameters = { node_list: 'db1 db2 db3', election: 'published', rejoin: 'rewind' };
const call = aCall(parameters);
const reader = { reader: { delaySeconds: 0 } };

function aStandbyAmong(all: readonly ClusterNode[], answer: Partial<ServerStatus> = {}): Snapshot {
  return aSnapshot({
    ...aSnapshotOfEachState.standby,
    session: { answer: anAnswer({ walReceiver: false, ...answer }) },
    cluster: { nodes: Object.fromEntries(all.map((node) => [node.name, node])), quorate: true, fencing: true },
  });
}

describe('an election', () => {
  const ahead = { xlogLoc: '0000000009000000', history };
  it.each([
    ['does not wait for a reader', {}, 'ELECTED'],
    ['does not yield to a reader', { ...ahead, dataStatus: 'STREAMING|ASYNC' }, 'ELECTED'],
    ['yields to a reader that has confirmed commits', { ...ahead, dataStatus: 'STREAMING|QUORUM' }, 'OUTVOTED'],
  ])('%s', (_, values, code) => {
    expect(decide('monitor', aStandbyAmong([aNode('db1'), aNode('db2', values, reader)]), call).because?.code).toBe(
      code,
    );
  });

  it.each(['monitor', 'promote'] as const)('gives a reader no chance in a %s, even with consent', (action) => {
    const own = aNode('db1', { dataStatus: 'STREAMING|SYNC', acceptLoss: 'all' }, reader);
    const { because, steps } = decide(action, aStandbyAmong([own]), call);
    expect(because?.code).toBe('READER');
    expect(steps.filter((step) => step.do === 'set attribute' && step.key === 'score')).toMatchObject([
      { value: '-INFINITY' },
    ]);
  });
});

describe('a replay delay', () => {
  const nodesWith = (delaySeconds: number): readonly ClusterNode[] => [
    aNode('db1', { status: 'HS:alone', dataStatus: 'DISCONNECT' }, { reader: { delaySeconds } }),
    aNode('db2', { status: 'PRI' }, { role: 'Promoted' }),
  ];
  const listWrittenDelays = (steps: readonly Step[]): readonly string[] =>
    steps.flatMap((step) =>
      step.do === 'write file' && step.file === 'recovery.conf'
        ? (/apply_delay = '(.*)'/.exec(step.content)?.[1] ?? 'none')
        : [],
    );

  it.each([
    [60, []],
    [90, ['90s']],
    [0, ['none']],
  ])('of 60 s becomes one of %i s in a monitor', (seconds, written) => {
    const { steps } = decide(
      'monitor',
      aStandbyAmong(nodesWith(seconds), { replayDelay: { seconds: 60, state: 'waiting' } }),
      call,
    );
    expect(listWrittenDelays(steps)).toEqual(written);
    expect(steps.filter((step) => step.do === 'reload server')).toHaveLength(written.length);
  });

  it('survives a start without the CIB', () => {
    const told = aCall(parameters, {
      OCF_RESKEY_CRM_meta_on_node: 'DB1',
      OCF_RESKEY_CRM_meta_cfha_readers: 'db1:60 db3',
    });
    expect(listWrittenDelays(prepareStandbyStart(aSnapshot({ cluster: undefined }), told))).toEqual(['60s']);
  });

  it.each([
    ['waiting', false],
    ['free', true],
  ] as const)('that is %s permits a rewind: %s', (state, isChecked) => {
    expect(
      needsStandbyDivergenceCheck(
        'monitor',
        aStandbyAmong(nodesWith(60), { replayDelay: { seconds: 60, state } }),
        call,
      ),
    ).toBe(isChecked);
  });
});
