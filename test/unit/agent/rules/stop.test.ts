// The decisions of stop and demote, with all their steps, on a node whose records are all from an earlier role.
import { describe, expect, it } from '@jest/globals';
import type { Decision } from '../../../../agent/decision.ts';
import { calculateFastShutdownSeconds } from '../../../../agent/rules/start.ts';
import {
  demoteServer,
  demoteStandby,
  finishDemotion,
  finishSingleStop,
  finishStop,
  stopServer,
} from '../../../../agent/rules/stop.ts';
import type { Snapshot } from '../../../../agent/snapshot.ts';
import { describeStep as inWords } from '../../../../agent/steps.ts';
import { aCall, aNode, aSnapshotOfEachState, history } from '../pretend-region.ts';

const old = {
  score: '1000',
  baseline: 'old',
  xlogLoc: 'old',
  lineage: 'old',
  status: 'PRI',
  receiverStatus: 'old',
  dataStatus: 'LATEST',
} as const;
const checked = { check_wal_receiver: 'true' };
const noOther = { OCF_RESKEY_CRM_meta_notify_slave_uname: ' ' };
const toStandby = { ...checked, demote_to: 'standby' };

function found(state: 'primary' | 'standby' | 'stopped', changes: Partial<Snapshot> = {}, values = {}): Snapshot {
  const nodes = { db1: aNode('db1', { ...old, ...values }), db2: aNode('db2', { timeline: history }) };
  return { ...aSnapshotOfEachState[state], cluster: { nodes, quorate: true, fencing: true }, ...changes };
}

const summary = ({ steps, then, because }: Decision) => ({ steps: steps.map(inWords), then, code: because?.code });
const rogue = { walTimeline: 2 };
const failed = { promoting: `${history} db1=LATEST db2=STREAMING|SYNC` };

describe('a stop', () => {
  it('bans the node, deletes what it had published, and then stops the server', () => {
    expect(summary(stopServer(found('primary'), aCall(checked)))).toEqual({
      steps: [
        'set score of db1 to -INFINITY',
        'delete xlogLoc of db1',
        'delete lineage of db1',
        'delete receiverStatus of db1',
        'stop server (fast for 50 s)',
      ],
      then: 'look again',
      code: undefined,
    });
  });

  it('marks the data of a rogue primary before the server ends', () =>
    expect(summary(stopServer(found('primary', rogue), aCall())).steps).toContain('write PGSQL.lock'));

  it('of a single server writes nothing of an election', () => {
    const call = aCall({ rep_mode: 'slave', ...checked });
    expect(summary(stopServer(found('standby'), call)).steps).toEqual([
      'delete receiverStatus of db1',
      'stop server (fast for 50 s)',
    ]);
    expect(summary(finishSingleStop(found('stopped'), call))).toEqual({
      steps: ['delete receiverStatus of db1'],
      then: 'success',
      code: undefined,
    });
    expect(summary(finishSingleStop(found('stopped'), aCall({ rep_mode: 'slave' }))).steps).toEqual([]);
  });

  it('ends with the status STOP, and without names that commits would wait for', () => {
    const steps = [
      'set score of db1 to -INFINITY',
      'delete xlogLoc of db1',
      'delete lineage of db1',
      'set status of db1 to STOP',
    ];
    const finished = (mode: string, syncNames?: readonly string[]) =>
      summary(finishStop(found('stopped', { syncNames }), aCall({ rep_mode: mode })));
    expect(finished('sync', ['db2'])).toEqual({
      steps: [...steps, 'write rep_mode.conf', 'delete baseline of db1'],
      then: 'success',
      code: undefined,
    });
    for (const [mode, names] of [
      ['sync', []],
      ['sync', undefined],
      ['async', ['db2']],
    ] as const)
      expect(finished(mode, names).steps).toEqual([...steps, 'delete baseline of db1']);
  });

  it('takes a promotion back that did not happen', () => {
    const { steps, code } = summary(finishStop(found('stopped', { walTimeline: 1 }, failed), aCall()));
    expect([steps.slice(0, 2), code]).toEqual([['remove PGSQL.lock', 'delete promoting of db1'], 'TAKEN_BACK']);
    expect(summary(stopServer(found('primary', { walTimeline: 2, lock: true }, failed), aCall())).steps[0]).toBe(
      'set timeline of db1 to 00000002-7000000000000000001',
    );
  });
});

describe('a demotion', () => {
  it('bans the node, and then stops the server', () => {
    expect(summary(demoteServer(found('primary'), aCall(checked)))).toEqual({
      steps: [
        'set score of db1 to -INFINITY',
        'delete baseline of db1',
        'delete receiverStatus of db1',
        'stop server (fast for 50 s)',
      ],
      then: 'look again',
      code: undefined,
    });
  });

  it('to a standby writes a checkpoint first, but not where a promotion restarts the server', () => {
    const first = (given: Record<string, string>) => summary(demoteServer(found('primary'), aCall(given))).steps[0];
    expect(first(toStandby)).toBe('checkpoint');
    expect(first({ ...toStandby, restart_on_promote: 'true' })).toBe('set score of db1 to -INFINITY');
  });

  it('removes the lock after the server has ended if no other instance runs, unless the data are a rogue’s', () => {
    const last = (changes: Partial<Snapshot>, env = {}) =>
      summary(demoteServer(found('primary', changes), aCall({}, env))).steps.at(-1);
    expect(last({ lock: true }, noOther)).toBe('remove PGSQL.lock');
    expect([last({ lock: true }), last(rogue, noOther)]).toEqual(Array(2).fill('stop server (fast for 50 s)'));
    expect(summary(demoteServer(found('primary', rogue), aCall())).steps).toContain('write PGSQL.lock');
  });

  it('concludes a started promotion', () =>
    expect(summary(demoteServer(found('primary', { walTimeline: 2, lock: true }, failed), aCall())).steps[0]).toContain(
      'set timeline',
    ));

  it('of a standby only changes records, unless its promotion has started or it has to end stopped', () => {
    const demoted = (given: Record<string, string>, values = {}) =>
      summary(demoteStandby(found('standby', {}, values), aCall(given)));
    expect(demoted(toStandby)).toEqual({
      steps: ['set score of db1 to -INFINITY', 'set status of db1 to HS:alone'],
      then: 'success',
      code: undefined,
    });
    expect([demoted({}).then, demoted(toStandby, failed).then]).toEqual(['look again', 'look again']);
  });
});

describe('after the server has ended, a demotion', () => {
  const clean = { cleanShutdown: true, shutdownAt: 0x3000000n } as const;
  const finish = (given: Record<string, string>, changes: Partial<Snapshot> = clean, values = {}) =>
    summary(finishDemotion(found('stopped', changes, values), aCall(given)));
  const stays = ['set score of db1 to -INFINITY', 'delete baseline of db1', 'set status of db1 to STOP'];
  const handover = 'set handover of db1 to 0000000003000000';

  it('ends stopped', () => expect(finish({})).toEqual({ steps: stays, then: 'success', code: undefined }));

  it('to a standby publishes the end of WAL, and starts the server without waiting for it', () => {
    const { steps, then } = finish(toStandby);
    expect(steps).toEqual([
      handover,
      'set status of db1 to HS:alone',
      'make directories',
      'delete baseline of db1',
      'set score of db1 to -INFINITY',
      'write recovery.conf',
      'include in configuration recovery.conf',
      'write standby.signal',
      'delete xlogLoc of db1',
      'delete lineage of db1',
      'remove from configuration rep_mode.conf',
      'remove rep_mode.conf',
      'remove PGSQL.lock',
      'start server (unattended)',
    ]);
    expect(then).toBe('success');
  });

  it.each<[string, Partial<Snapshot>, object, readonly string[]]>([
    ['after a crash', { ...clean, cleanShutdown: false }, {}, stays],
    ['with settings that forbid a start', { ...clean, configured: { unreadable: 'x' } }, {}, [handover, ...stays]],
    ['with the data of a rogue primary', { ...clean, lock: true, rogueLock: true }, {}, stays],
    ['with a promotion that is not concluded', clean, { promoting: 'yes' }, [handover, ...stays]],
  ])('to a standby leaves the server stopped %s', (_, changes, values, steps) =>
    expect(finish(toStandby, changes, values)).toEqual({ steps, then: 'success', code: undefined }),
  );

  it('takes a promotion back that did not happen', () => {
    const { steps, code } = finish({}, { walTimeline: 1 }, failed);
    expect([steps.slice(0, 2), code]).toEqual([['remove PGSQL.lock', 'delete promoting of db1'], 'TAKEN_BACK']);
  });
});

it.each([
  ['stop', {}, 60, 50],
  ['stop', { stop_escalate_in_slave: '20' }, 60, 20],
  ['stop', { stop_escalate: '20', stop_escalate_in_slave: '59' }, 60, 59],
  ['stop', { stop_escalate: '20', stop_escalate_in_slave: '60' }, 60, 50],
  ['stop', { stop_escalate: '20', rep_mode: 'slave' }, 60, 20],
  ['demote', { stop_escalate: '20' }, 60, 20],
  ['demote', { stop_escalate: '20' }, 5, 0],
] as const)(
  'the fast shutdown of %s with %j and a time-out of %i s takes at most %i s',
  (action, given, timeout, seconds) =>
    expect(
      calculateFastShutdownSeconds(aCall(given, { OCF_RESKEY_CRM_meta_timeout: `${timeout * 1000}` }), action),
    ).toBe(seconds),
);

it.each([demoteServer, stopServer])('%p shuts a primary in crash recovery down at once', (decide) => {
  const recovery = 'restart replay 9/9 since 1 at 1700000000 pid 2 attempt 1';
  const { steps } = decide(found('primary', {}, { recovery }), aCall(toStandby));
  expect(steps.filter((step) => ['checkpoint', 'stop server'].includes(step.do))).toEqual([
    { do: 'stop server', fastSeconds: 0 },
  ]);
});
