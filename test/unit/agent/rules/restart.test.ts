// A restart in place on request: each state of the request, in the monitor of a primary and of a standby.
import { describe, expect, it } from '@jest/globals';
import type { Decision } from '../../../../agent/decision.ts';
import { monitorPrimary, monitorStandby } from '../../../../agent/rules/monitor.ts';
import { getServerStatus, type Snapshot } from '../../../../agent/snapshot.ts';
import { describeStep as inWords } from '../../../../agent/steps.ts';
import type { ServerStatus } from '../../../../lib/postgres/server/queries.ts';
import { aCall, aNode, aSnapshotOfEachState, history } from '../pretend-region.ts';

const { primary, standby } = aSnapshotOfEachState;
const pid = primary.postmaster?.pid ?? 0;
const summary = ({ steps, then }: Decision) => ({ steps: steps.map(inWords), then });

function inRegion(snapshot: Snapshot, request: string | undefined, changes: Partial<Snapshot> = {}): Snapshot {
  const leads = snapshot === primary;
  const restart = request === undefined ? {} : { restart: request };
  const [first, second] = leads ? [restart, {}] : [{}, restart];
  const leader = aNode(
    leads ? 'db1' : 'db2',
    { score: '1000', dataStatus: 'LATEST', status: 'PRI', timeline: history, ...first },
    { role: 'Promoted' },
  );
  const follower = aNode(leads ? 'db2' : 'db1', {
    dataStatus: 'STREAMING|ASYNC',
    status: 'HS:async',
    score: '100',
    ...second,
  });
  const nodes = Object.fromEntries([leader, follower].map((node) => [node.name, node]));
  return { ...snapshot, cluster: { nodes, quorate: true, fencing: true }, remainingMs: 50_000, ...changes };
}

describe('the monitor of a primary', () => {
  const watch = (request: string | undefined, changes?: Partial<Snapshot>) =>
    summary(monitorPrimary(inRegion(primary, request, changes), aCall()));
  const nothing = { steps: [], then: 'promoted' };

  it.each([undefined, '7 done', 'x', '7 from x'])('restarts nothing with the request %s', (request) =>
    expect(watch(request)).toEqual(nothing),
  );

  it('first records the process that is to end', () =>
    expect(watch('7')).toEqual({ steps: [`set restart of db1 to 7 from ${pid}`], then: 'look again' }));

  it('restarts it, with the values of the configuration', () =>
    expect(watch(`7 from ${pid}`)).toEqual({
      steps: [
        'checkpoint',
        expect.stringMatching(/^stop server \(fast for \d+ s\)$/),
        'start server',
        'set restart of db1 to 7 from 0',
      ],
      then: 'look again',
    }));

  it('records the end when another process runs', () =>
    expect(watch(`7 from ${pid + 1}`)).toEqual({ steps: ['set restart of db1 to 7 done'], then: 'promoted' }));

  it('leaves it to the next monitor if too little time is left', () =>
    expect(watch('7', { remainingMs: 19_999 })).toEqual(nothing));
});

it('the monitor of a standby restarts it, and records the end', () => {
  const watch = (request: string, changes?: Partial<Snapshot>) =>
    summary(monitorStandby(inRegion(standby, request, changes), aCall()));
  const [, start] = watch(`7 from ${standby.postmaster?.pid ?? 0}`).steps;
  expect(start).toMatch(/^start server/);
  const cutOff = { ...getServerStatus(standby), walReceiver: false } as ServerStatus;
  expect(watch('7 from 1').steps).toEqual(['set restart of db1 to 7 done']);
  expect(watch('7 from 1', { session: { answer: cutOff } }).steps).not.toContain('set restart of db1 to 7 done');
});
