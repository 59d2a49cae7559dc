// What keeps a running standby from its promotion, and the restart that repairs it.
import { describe, expect, it } from '@jest/globals';
import { isRecordedDisconnected } from '../../../../../agent/rules/settings/read-condition.ts';
import {
  findStandbyObstacle,
  buildStandbyRestartSteps,
  restartToRemoveObstacle,
} from '../../../../../agent/rules/settings/standby-obstacle.ts';
import type { Snapshot } from '../../../../../agent/snapshot.ts';
import { describeStep as inWords } from '../../../../../agent/steps.ts';
import { standbyLimitDefaults } from '../../../../../lib/postgres/settings/standby-limits.ts';
import { aCall, aNode, anAnswer, aSnapshotOfEachState } from '../../pretend-region.ts';

const missed = { dataStatus: 'DISCONNECT', status: 'HS:alone' } as const;

type World = {
  readonly values?: object;
  readonly given?: object;
  readonly env?: object;
  readonly role?: 'Promoted' | 'Unpromoted';
};

function aContext(
  changes: Partial<Snapshot> = {},
  { values = {}, given = {}, env = {}, role = 'Promoted' }: World = {},
) {
  const nodes = { db1: aNode('db1', { ...missed, ...values }), db2: aNode('db2', {}, { role }) };
  const snapshot = { ...aSnapshotOfEachState.standby, cluster: { nodes, quorate: true, fencing: true }, ...changes };
  return { snapshot, call: aCall({ rejoin: 'rewind', ...given }, { ...env }) };
}

const outranked = (given?: readonly string[]): Partial<Snapshot> => ({
  configured: { settings: { hot_standby: { value: 'off', file: '/c', line: 7 } }, limits: undefined, given },
});

it('the primary misses a standby that both have recorded as cut off', () => {
  const isMissed = (...world: Parameters<typeof aContext>) => {
    const { snapshot, call } = aContext(...world);
    return isRecordedDisconnected(snapshot, call);
  };
  expect(isMissed()).toBe(true);
  expect(isMissed({}, { role: 'Unpromoted' })).toBe(false);
  expect(isMissed({}, { values: { dataStatus: 'STREAMING|ASYNC' } })).toBe(false);
  expect(isMissed({}, { values: { status: 'HS:async' } })).toBe(false);
});

describe('an obstacle', () => {
  it('is a limit below that of the primary, or replay that is paused by hand', () => {
    const pausedWith = { ...standbyLimitDefaults, max_connections: 50, max_wal_senders: 5 };
    const session = { answer: anAnswer({ pausedWith }) };
    const settings = "max_connections is 50, the primary's is 100; max_wal_senders is 5, the primary's is 10";
    const found = (limits?: typeof standbyLimitDefaults) =>
      findStandbyObstacle(aContext({ session, configured: { settings: {}, limits } }));
    expect(found(standbyLimitDefaults)).toEqual({ code: 'STANDBY_HINDERED', obstacle: 'LIMITS_BELOW', settings });
    expect(found()).toEqual({ code: 'STANDBY_HINDERED', obstacle: 'REPLAY_PAUSED' });
  });

  it('is a setting that outranks the agent’s, unless the running server has the agent’s', () => {
    const because = { code: 'STANDBY_HINDERED', obstacle: 'SETTING_OUTRANKS', settings: 'hot_standby in /c line 7' };
    expect(findStandbyObstacle(aContext(outranked()))).toEqual(because);
    expect(findStandbyObstacle(aContext(outranked(['hot_standby'])))).toBeUndefined();
    expect(findStandbyObstacle(aContext(outranked(['restore_command'])))).toEqual(because);
    expect(findStandbyObstacle(aContext(outranked(), { values: { dataStatus: 'STREAMING|ASYNC' } }))).toBeUndefined();
  });
});

describe('the restart of a standby', () => {
  it('gives the server half of the time-out to end, or less', () => {
    const seconds = (given: Record<string, string>, timeout: number) =>
      buildStandbyRestartSteps(aContext({}, { given, env: { OCF_RESKEY_CRM_meta_timeout: `${timeout}` } }))[0];
    expect(seconds({}, 60_000)).toEqual({ do: 'stop server', fastSeconds: 30 });
    expect(seconds({ stop_escalate_in_slave: '7' }, 60_000)).toEqual({ do: 'stop server', fastSeconds: 7 });
  });

  it('follows the record of the obstacle, and what was decided before', () => {
    const first = { do: 'reload server' } as const;
    const decision = restartToRemoveObstacle([first], aContext(outranked()));
    expect(decision?.steps.map(inWords)).toEqual([
      'reload server',
      expect.stringMatching(/^set obstacle of db1 to SETTING_OUTRANKS: /),
      'stop server (fast for 30 s)',
      'start server with its own hot_standby',
    ]);
    expect(decision?.otherwise).toEqual({ exit: 'success', because: decision?.because });
  });

  it.each<[string, Parameters<typeof aContext>]>([
    ['with less than 8 s left', [{ ...outranked(), remainingMs: 7999 }]],
    ['by a probe', [outranked(), { env: { OCF_RESKEY_CRM_meta_interval: '0' } }]],
    ['without a way to rejoin', [outranked(), { given: { rejoin: 'manual' } }]],
    ['without an obstacle', [{}]],
  ])('is not done %s', (_, world) => expect(restartToRemoveObstacle([], aContext(...world))).toBeUndefined());

  it('is done with 8 s left', () =>
    expect(restartToRemoveObstacle([], aContext({ ...outranked(), remainingMs: 8000 }))).toBeDefined());
});
