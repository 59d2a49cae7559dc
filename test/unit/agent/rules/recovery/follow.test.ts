import { expect, it } from '@jest/globals';
import { decide, type Action } from '../../../../../agent/decide.ts';
import { findRecoveringRival } from '../../../../../agent/rules/recovery/recovering-peer.ts';
import type { Snapshot } from '../../../../../agent/snapshot.ts';
import { describeStep } from '../../../../../agent/steps.ts';
import { aCall, aNode, aSnapshotOfEachState, history } from '../../pretend-region.ts';
import { calculateElapsedMs } from '../../../../../agent/decision.ts';

const { starting, standby, primary, stopped } = aSnapshotOfEachState;
const advancing = { recovery: { pid: 2, phase: 'replay', bytesLeft: 9, idleMs: 0 } } as const;
const still = { recovery: { ...advancing.recovery, idleMs: undefined } };
const late = { remainingMs: 1000 };
const record = (purpose: string) => `${purpose} replay 9/9 since 1 at 1 pid 2 attempt 3`;
const among = (db1: ReturnType<typeof aNode>, db2 = aNode('db2')) => ({
  cluster: { nodes: { db1, db2 }, quorate: true, fencing: true },
});
const promotion = { recovery: record('promotion'), promoting: history, acceptLoss: 'all', timeline: history };
const promoted = { lock: true, ...among(aNode('db1', promotion, { role: 'Promoted' })) };

function tell(action: Action, snapshot: Snapshot, probe = false): string {
  const { steps, then, because } = decide(action, snapshot, { ...aCall(), probe });
  return [...steps.map(describeStep), then, because?.code ?? []].flat().join(', ');
}

it.each<[string, Action, Snapshot, RegExp]>([
  ['an advancing start uses its time', 'start', { ...starting, ...advancing }, /look again$/],
  [
    'and then succeeds without a score',
    'start',
    { ...starting, ...advancing, ...late },
    /to start replay.*-INFINITY, success, RECOVERING$/,
  ],
  ['a start without an advance fails', 'start', { ...starting, ...still, ...late }, /^generic, RECOVERY_STALLED$/],
  [
    'so does one whose advance is long ago',
    'start',
    { ...starting, ...late, recovery: { ...still.recovery, idleMs: 40_000 } },
    /RECOVERY_STALLED/,
  ],
  [
    'an ordered promotion succeeds',
    'promote',
    { ...standby, ...advancing, ...late, order: { to: 'promote', isDone: false } },
    /to promotion replay.*1000, success/,
  ],
  ['a promotion without its checks never does', 'promote', { ...starting, ...advancing, remainingMs: 0 }, /^generic/],
  [
    'a monitor waits for an advance of its own',
    'monitor',
    { ...standby, ...promoted, ...still },
    /^continue promotion, look again$/,
  ],
  ['and then reports the role', 'monitor', { ...standby, ...promoted, ...advancing }, /promoted, RECOVERING$/],
  [
    'a monitor completes the promotion',
    'monitor',
    { ...primary, ...promoted },
    /delete acceptLoss.*PRI, archive first segment, delete recovery of db1, promoted$/,
  ],
  ['a demotion stops the replay', 'demote', { ...standby, ...promoted }, /stop server/],
  ['a stop deletes the record', 'stop', { ...stopped, ...promoted }, /delete recovery of db1, success/],
  [
    'a fourth attempt fails',
    'monitor',
    { ...starting, ...promoted, recovery: { ...advancing.recovery, pid: 3 } },
    /RECOVERY_REPEATS/,
  ],
  [
    'a rogue gets no more time',
    'monitor',
    { ...starting, ...advancing, standbySignal: false, remainingMs: 0 },
    /^generic/,
  ],
  [
    'a server that dies is not started twice',
    'start',
    { ...stopped, order: { to: 'start', isDone: false } },
    /^report ended server/,
  ],
  [
    'a former primary awaits the replay',
    'start',
    { ...stopped, lock: true, ...among(aNode('db1'), aNode('db2', promotion, { role: 'Promoted' })) },
    /^await primary/,
  ],
])('%s', (_, action, snapshot, told) => expect(tell(action, snapshot)).toMatch(told));

it('a cleanup does not end a promotion', () => {
  const forgotten = among(aNode('db1', promotion, { role: undefined }));
  expect(tell('monitor', { ...standby, ...promoted, ...forgotten, ...advancing }, true)).toMatch(
    /promoted, RECOVERING$/,
  );
});

it.each([
  ['STREAMING|ASYNC', 'db2'],
  ['STREAMING|SYNC', undefined],
])('a standby that is %s waits for %s', (dataStatus, awaited) => {
  const last = aNode('db2', { dataStatus: 'LATEST', recovery: record('start') }, { role: 'Unpromoted' });
  expect(
    findRecoveringRival({ snapshot: { ...standby, ...among(aNode('db1', { dataStatus }), last) }, call: aCall() }),
  ).toBe(awaited);
});

const outlasts = /promoted, RECOVERING$/;

const wholeMs = calculateElapsedMs({ snapshot: { ...starting, remainingMs: 0 }, call: aCall() });

it.each([
  { name: 'gets a few seconds', remainingMs: wholeMs - 4000, told: /look again$/ },
  {
    name: 'then yields to a ready standby',
    remainingMs: wholeMs - 5000,
    told: /^set recovery of db1 to restart .*, generic, RECOVERY_TOO_LONG$/,
  },
  { name: 'continues after a requested restart', own: { restart: '1 from 0' }, told: outlasts },
  { name: 'continues beside an outdated standby', peer: { dataStatus: 'DISCONNECT' }, told: outlasts },
  { name: 'continues beside a locked standby', peer: { obstacle: 'LOGIN_REFUSED: no' }, told: outlasts },
  { name: 'continues beside a recovering standby', peer: { recovery: record('start') }, told: outlasts },
])('a primary that recovers in place $name', ({ own = {}, peer = {}, remainingMs = 1000, told }) => {
  const nodes = among(
    aNode('db1', { recovery: record('restart'), ...own }, { role: 'Promoted' }),
    aNode('db2', { dataStatus: 'STREAMING|ASYNC', ...peer }, { role: 'Unpromoted' }),
  );
  expect(tell('monitor', { ...starting, ...advancing, ...nodes, standbySignal: false, remainingMs })).toMatch(told);
});
