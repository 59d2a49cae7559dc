// Pacemaker recovers a failed primary only after the pending start of another node has ended.
import { describe, expect, it } from '@jest/globals';
import { runAction } from '../../../../../agent/loop.ts';
import type { Snapshot } from '../../../../../agent/snapshot.ts';
import type { ClusterNode } from '../../../../../lib/pacemaker/cib/state.ts';
import { aCall, aNode, aSnapshot, aSnapshotOfEachState, diverged, PretendRegion } from '../../pretend-region.ts';

type Facts = Partial<Snapshot>;

function withPrimary(state: Partial<ClusterNode>, dataStatus = 'DISCONNECT'): Facts {
  const nodes = { db1: aNode('db1', { dataStatus }), db2: aNode('db2', { dataStatus: 'LATEST' }, state) };
  return { cluster: { nodes, quorate: true, fencing: true } };
}

const working = withPrimary({ role: 'Promoted' });
const reported = withPrimary({ role: 'Promoted', isFailing: true });
const gone = withPrimary({ online: false, inMembership: false });

/** Plays a start. Each of the `changes` shows only when the agent reads the CIB again. */
async function start(first: Facts, ...changes: Facts[]) {
  const region = new PretendRegion(aSnapshot({ ...working, standbySignal: true, ...first }));
  const { act } = region;
  region.act = (step) => {
    if (step.do === 'wait' && step.rereadsCib === true) region.now = { ...region.now, ...changes.shift() };
    return act(step);
  };
  const { exit } = await runAction('start', aCall({ rejoin: 'rewind,clone' }), region);
  return { exit, story: region.story, now: region.now, seconds: 57 - region.now.remainingMs / 1000 };
}

const evidence = { verdict: 'no primary', because: 'Connection refused' } as const;
const source = { bytes: 1, tablespaces: [], freeBytes: 1e12, obstacle: undefined };
const failedJob = { state: 'failed', because: { code: 'NO_LSN' }, atMs: Infinity } as const;

describe.each<[string, Facts]>([
  ['a comparison', { lock: true, evidence }],
  ['a rogue’s comparison', { lock: true, rogueLock: true, evidence }],
  ['a rewind', { lock: true, rewinding: '1-0_3000000', evidence }],
  ['a clone', { missing: 'empty', source: { unknown: 'Connection refused' } }],
])('a start that needs the primary for %s', (_, facts) => {
  it.each([reported, withPrimary({ isFailing: true })])('leaves the wait for a failed one to the job', async (lost) => {
    const { exit, story, seconds } = await start({ ...facts, background: true, job: failedJob }, lost);
    expect(seconds).toBeLessThan(2);
    expect(exit).toBe('success');
    expect(story).toContain('set score of db1 to -INFINITY');
    expect(story.filter((step) => !step.startsWith('set '))).toEqual(['start rejoin']);
  });

  it.each([reported, gone])('ends at once without a job', async (lost) => {
    expect((await start(facts, lost)).seconds).toBeLessThan(2);
  });

  it('continues in the job when the primary is back', async () => {
    const back = { ...working, evidence: diverged, source };
    const { exit, story } = await start({ ...facts, ...reported, isJob: true }, withPrimary({}), back);
    expect(exit).toBe('success');
    expect(story.join()).toMatch(/(rewind|take base backup).*start server/);
  });
});

it('a job that waits in vain starts a former primary, so that an administrator can promote it', async () => {
  const { story } = await start({ lock: true, evidence, isJob: true, ...withPrimary({}) });
  expect(story).toContain('start server');
});

it('a node that an election may need starts at once', async () => {
  const { story } = await start({
    lock: true,
    evidence,
    background: true,
    ...withPrimary({ isFailing: true }, 'LATEST'),
  });
  expect(story).toContain('start server');
});

it('a rogue keeps its lock beside a failed primary', async () => {
  expect((await start({ lock: true, rogueLock: true, evidence }, reported)).now.rogueLock).toBe(true);
});

it('a start stops waiting for its job, which continues', async () => {
  const { exit, seconds, now } = await start({ job: { state: 'runs' } }, reported);
  expect(seconds).toBeLessThan(2);
  expect([exit, now.job?.state]).toEqual(['success', 'runs']);
});

it('a start leaves an advancing recovery to the monitors', async () => {
  const recovery = { pid: 1, phase: 'replay', bytesLeft: 1, idleMs: 0 } as const;
  const { session } = aSnapshotOfEachState.starting;
  const { exit, seconds } = await start({ postmaster: { pid: 1, status: undefined }, session, recovery }, reported);
  expect(seconds).toBeLessThan(8);
  expect(exit).toBe('success');
});
