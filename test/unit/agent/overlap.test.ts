// Attributes that are written while the next steps run.
import { expect, it } from '@jest/globals';
import { runAction, type NodeInterface } from '../../../agent/loop.ts';
import type { Snapshot } from '../../../agent/snapshot.ts';
import { describeStep, isOverlapping, overlapWrites, type Step } from '../../../agent/steps.ts';
import { aCall, aNode, aSnapshotOfEachState, PretendRegion } from './pretend-region.ts';

/**
 * Plays a promotion on a node whose overlapping writes are slower than all else. Returns the events in the order of
 * their ends.
 */
async function promote(snapshot: Snapshot, given: Record<string, string>, failing?: Step['do']) {
  const region = new PretendRegion(snapshot);
  const events: string[] = [];
  const slow: NodeInterface = {
    look: () => {
      events.push('look');
      return region.look();
    },
    act: async (step) => {
      if (isOverlapping(step)) await new Promise((resolve) => setImmediate(resolve));
      events.push(describeStep(step));
      return step.do === failing ? { code: 'STEP_FAILED', step: step.do, message: '' } : region.act(step);
    },
    report: () => undefined,
  };
  const { exit } = await runAction('promote', aCall(given), slow);
  return [...events, exit].join(', ');
}

const { standby } = aSnapshotOfEachState;

it('promotes during the write of the baseline, and looks only after both', async () => {
  expect(await promote(standby, {})).toMatch(/PGSQL.lock, promote server, set baseline of db1 to \w+, look/);
});

it('writes the baseline before a promotion by a restart', async () => {
  expect(await promote(standby, { restart_on_promote: 'true' })).toMatch(/baseline of db1 to \w+, stop server/);
});

it('ends a promotion only when all its records are written, the timeline first', async () => {
  expect(await promote(standby, {})).toMatch(
    /set timeline of db1 to \S+, look, .*PRI, delete promoting of db1, success$/,
  );
});

it('waits for a write even if a later step fails', async () => {
  expect(await promote(standby, {}, 'promote server')).toMatch(/set baseline of db1 to \w+, generic$/);
});

it('deletes the position of the new primary where no notification does', async () => {
  const nodes = { db1: aNode('db1', { xlogLoc: '0000000003000000' }), db2: aNode('db2') };
  const elected = { ...standby, cluster: { nodes, quorate: true, fencing: false } };
  const deletes = async (election: string) => (await promote(elected, { election })).includes('delete xlogLoc');
  expect([await deletes('published'), await deletes('rounds')]).toEqual([true, false]);
});

it('overlaps no step on which a later one may rely', () => {
  const write: Step = { do: 'set attribute', node: 'db2', key: 'dataStatus', value: 'DISCONNECT' };
  const steps = overlapWrites([write, { ...write, must: true }, { do: 'promote server' }]);
  expect(steps.map(isOverlapping)).toEqual([true, false, false]);
});
