import { describe, expect, it } from '@jest/globals';
import { decide } from '../../../../../agent/decide.ts';
import type { Decision } from '../../../../../agent/decision.ts';
import type { Snapshot } from '../../../../../agent/snapshot.ts';
import { describeStep } from '../../../../../agent/steps.ts';
import type { ClusterNode } from '../../../../../lib/pacemaker/cib/state.ts';
import { aCall, aNode, aSnapshotOfEachState } from '../../pretend-region.ts';

const timeline = '00000002-7000000000000000001';
const [running, stopped] = [{ role: 'Unpromoted' }, { role: undefined }] as const;
const call = aCall({ go_alone: 'unproven', node_list: 'db1 db2 db3' });

const summarise = ({ steps, then, because }: Decision) => [...steps.map(describeStep), because?.code ?? then];

const clusterOf = (...nodes: ClusterNode[]) => ({
  nodes: Object.fromEntries(nodes.map((node) => [node.name, node])),
  quorate: true,
  fencing: true,
});

describe('a promotion with a consent to any loss', () => {
  function promote(peers: ClusterNode[], changes: Partial<Snapshot> = {}) {
    const cluster = clusterOf(aNode('db1', { acceptLoss: 'all' }, running), ...peers);
    return summarise(decide('promote', { ...aSnapshotOfEachState.standby, cluster, ...changes }, call));
  }
  const markBoth = ['set givenUp of db2 to yes', 'set givenUp of db3 to yes', 'wait 100 ms', 'look again'];
  const marked = aNode('db2', { timeline, givenUp: 'yes' }, stopped);

  it('first marks the node that began a later timeline, and a running standby that may have followed it', () =>
    expect(promote([aNode('db2', { timeline }, stopped), aNode('db3', {}, running)])).toEqual(markBoth));

  it('marks all nodes if its own timeline may have the number of theirs', () => {
    const peers = [aNode('db2', {}, running), aNode('db3', {}, running)];
    expect(promote(peers, { lock: true, rogueLock: true })).toEqual(markBoth);
  });

  it('marks only the stopped nodes if no later promotion is recorded', () =>
    expect(promote([aNode('db2', {}, stopped), aNode('db3', {}, running)])).toEqual(markBoth.toSpliced(1, 1)));

  it('waits for a marked server, and fails with all records in place if that server does not stop', () => {
    const peers = [marked, aNode('db3', { givenUp: 'yes' }, running)];
    expect(promote(peers)).toEqual([expect.stringMatching(/^wait/), 'look again']);
    expect(promote(peers, { remainingMs: 1000 })).toEqual(['GIVEN_UP_RUNS']);
  });

  it('deletes the later record and promotes once the marked servers have stopped', () =>
    expect(promote([marked, aNode('db3', { givenUp: 'yes' }, stopped)]).join()).toMatch(
      /delete timeline of db2,write PGSQL.lock.*promote server/,
    ));
});

describe('the monitor of a marked node', () => {
  const monitor = (state: keyof typeof aSnapshotOfEachState, role: ClusterNode['role'] = 'Unpromoted') => {
    const cluster = clusterOf(aNode('db1', { givenUp: 'yes' }, { role }), aNode('db2'), aNode('db3'));
    return decide('monitor', { ...aSnapshotOfEachState[state], cluster }, call);
  };

  it.each(['standby', 'starting', 'full', 'locked', 'hung'] as const)('locks and stops a server that is %s', (state) =>
    expect(summarise(monitor(state)).join()).toMatch(/write PGSQL.lock.*stop server/),
  );

  it('reports the stopped server, which then has no primary to follow', () =>
    expect(monitor('stopped')).toMatchObject({
      steps: [{ file: 'recovery.conf', content: expect.stringContaining("primary_conninfo = ''") }],
      then: 'notRunning',
    }));

  it('does not stop the primary of the cluster', () =>
    expect(summarise(monitor('primary', 'Promoted')).join()).not.toContain('stop server'));
});
