// The decisions of a promotion, with all their steps.
import { describe, expect, it } from '@jest/globals';
import type { Decision } from '../../../../agent/decision.ts';
import { finishPromotion, promoteStandby, resumePromotion } from '../../../../agent/rules/promote.ts';
import type { Snapshot } from '../../../../agent/snapshot.ts';
import type { ClusterNode } from '../../../../lib/pacemaker/cib/state.ts';
import { describeStep as inWords } from '../../../../agent/steps.ts';
import { standbyLimitDefaults } from '../../../../lib/postgres/settings/standby-limits.ts';
import { aCall, aNode, anAnswer, aPrimary, aSnapshotOfEachState, history } from '../pretend-region.ts';

const unproven = { go_alone: 'unproven' };

type RegionParts = readonly [changes?: Partial<Snapshot>, values?: Parameters<typeof aNode>[1], peer?: ClusterNode];

function found(
  state: 'standby' | 'primary' | 'stopped',
  changes: Partial<Snapshot> = {},
  values: Parameters<typeof aNode>[1] = {},
  peer: ClusterNode = aNode('db2'),
): Snapshot {
  const nodes = { db1: aNode('db1', values), db2: peer };
  return { ...aSnapshotOfEachState[state], cluster: { nodes, quorate: true, fencing: true }, ...changes };
}

const summary = ({ steps, then, because }: Decision) => ({ steps: steps.map(inWords), then, code: because?.code });

describe('the promotion of a standby', () => {
  const promote = (given = {}, ...[changes = {}, ...others]: RegionParts) =>
    summary(
      promoteStandby(found('standby', { notes: ['a'], ...changes }, ...others), aCall({ ...unproven, ...given })),
    );
  const recorded = [
    'remove xlog_note.0',
    `set promoting of db1 to ${history} db1= db2=`,
    'set dataStatus of db2 to DISCONNECT',
  ];
  const locked = ['write PGSQL.lock', 'set baseline of db1 to 0000000003000000'];

  it('records it, rules the others out, and locks the data before the server is promoted', () =>
    expect(promote()).toEqual({
      steps: [...recorded, ...locked, 'promote server'],
      then: 'look again',
      code: 'PROMOTING',
    }));

  it('waits with the lock until the records are proven', () =>
    expect(promote({ go_alone: 'proven' })).toEqual({ steps: recorded, then: 'look again', code: undefined }));

  it('by a restart removes standby.signal while the server is down', () => {
    const restart = ['stop server (fast for 30 s)', 'remove standby.signal', 'start server'];
    const given = { restart_on_promote: 'true', check_wal_receiver: 'true' };
    expect(promote(given, {}, { receiverStatus: 'normal' }).steps).toEqual([
      ...recorded,
      ...locked,
      'delete receiverStatus of db1',
      ...restart,
    ]);
    expect(promote({ ...given, stop_escalate_in_slave: '7' }).steps).toContain('stop server (fast for 7 s)');
  });

  it('resumes replay that is paused', () => {
    const session = { answer: anAnswer({ pausedWith: standbyLimitDefaults }) };
    expect(promote({}, { session }).steps.slice(-2)).toEqual(['resume replay', 'promote server']);
  });

  it('ends its own mark, which a failed promotion of another node has left', () =>
    expect(promote({}, {}, { givenUp: 'yes' }).steps).toContain('delete givenUp of db1'));

  it('is refused without a cluster or a position', () => {
    const because = (changes: Partial<Snapshot>) => promoteStandby(found('standby', changes), aCall()).because;
    expect(because({ cluster: undefined, clusterFailure: 'x' })).toEqual({ code: 'CLUSTER_UNREADABLE', message: 'x' });
    expect(because({ cluster: undefined })).toEqual({ code: 'CLUSTER_UNREADABLE', message: '' });
    const nowhere = { session: { answer: anAnswer({ received: undefined, replayed: undefined }) } };
    expect([because({ session: undefined }), because(nowhere)]).toEqual([{ code: 'NO_LSN' }, { code: 'NO_LSN' }]);
  });

  it('restarts a server with lower limits first, unless the promotion restarts it anyway', () => {
    const limits = { ...standbyLimitDefaults, max_connections: 300 };
    const changes = {
      session: { answer: anAnswer({ pausedWith: standbyLimitDefaults }) },
      configured: { settings: {}, limits },
    };
    expect(promote({}, changes).steps.join()).toMatch(/DISCONNECT,write PGSQL.lock,set baseline[^,]*$/);
    const { steps, code } = promote({}, { ...changes, lock: true });
    expect([...steps.slice(-2), code]).toEqual([
      'stop server (fast for 30 s)',
      'start server with its own max_connections',
      'STANDBY_HINDERED',
    ]);
    expect(promote({ restart_on_promote: 'true' }, changes).code).toBe('PROMOTING');
  });
});

describe('a promoted server', () => {
  const finish = (changes: Partial<Snapshot> = {}, values = {}, given = {}) =>
    summary(finishPromotion(found('primary', changes, values), aCall(given)));
  const old = {
    promoting: 'yes',
    lineage: 'old',
    handover: 'old',
    acceptLoss: 'all',
    obstacle: 'old',
    status: 'HS:alone',
  } as const;
  const elected = ['set score of db1 to 1000', 'set status of db1 to PRI'];

  it('has its timeline recorded before the mark of the promotion goes', () =>
    expect(finish({ lock: true }, old)).toEqual({
      steps: [`set timeline of db1 to ${history}`],
      then: 'look again',
      code: undefined,
    }));

  it('then has every other record corrected', () => {
    expect(finish({ lock: true }, { ...old, timeline: history }, { replication_slot_name: 'ha' })).toEqual({
      steps: [
        'create slot ha_db2',
        'set dataStatus of db1 to LATEST',
        'delete promoting of db1',
        'delete lineage of db1',
        'delete handover of db1',
        'delete acceptLoss of db1',
        'delete obstacle of db1',
        ...elected,
      ],
      then: 'success',
      code: undefined,
    });
  });

  it('without a mark is recorded in one look', () =>
    expect(finish().steps).toEqual([
      `set timeline of db1 to ${history}`,
      'set dataStatus of db1 to LATEST',
      ...elected,
    ]));

  it('has to succeed with monitor_sql, and must be no rogue', () => {
    const session = { answer: aPrimary(), monitorSqlFailure: 'x' };
    expect(finish({ session })).toEqual({ steps: ['wait 200 ms'], then: 'look again', code: undefined });
    expect(finish({}, { dataStatus: 'DISCONNECT' })).toEqual({
      steps: ['set score of db1 to -INFINITY', 'write PGSQL.lock'],
      then: 'generic',
      code: 'PROMOTED_BY_HAND',
    });
  });
});

it('a stopped server is promoted only if its promotion by a restart was interrupted', () => {
  const promote = (changes: Partial<Snapshot>, values: object, given: Record<string, string>) =>
    summary(resumePromotion(found('stopped', changes, values), aCall(given)));
  const [restarts, baseline] = [{ restart_on_promote: 'true' }, { baseline: 'x' }];
  const resumed = { steps: ['remove standby.signal', 'start server'], then: 'look again', code: undefined };
  const refused = { steps: [], then: 'generic', code: 'NOT_RUNNING' };
  expect(promote({ lock: true }, baseline, restarts)).toEqual(resumed);
  expect(promote({ lock: true }, baseline, {})).toEqual(refused);
  expect(promote({ lock: true }, {}, restarts)).toEqual(refused);
  expect(promote({}, baseline, restarts)).toEqual(refused);
});
