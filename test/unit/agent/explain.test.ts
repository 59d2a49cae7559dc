import { describe, expect, it } from '@jest/globals';
import * as fc from 'fast-check';
import { explainState } from '../../../agent/explain.ts';
import { runAction } from '../../../agent/loop.ts';
import { aCall, aNode, aSnapshotOfEachState, PretendRegion } from './pretend-region.ts';

describe('the explanation', () => {
  it.each(Object.entries(aSnapshotOfEachState))(
    'of a server that is %s names state, cells and what speaks against a promotion',
    (state, snapshot) => {
      const { state: said, cells, promotable } = explainState(snapshot, aCall());
      expect(said).toBe(state);
      expect(Object.keys(cells)).toEqual(['monitor', 'start', 'stop', 'promote', 'demote']);
      expect(promotable.because.length).toBeGreaterThan(0);
    },
  );

  it('of a standby beside a primary says who is promoted', () => {
    const nodes = {
      db1: aNode('db1', { score: '100', dataStatus: 'STREAMING|ASYNC' }),
      db2: aNode('db2', {}, { role: 'Promoted' }),
    };
    const { promotable, found } = explainState(
      { ...aSnapshotOfEachState.standby, cluster: { nodes, quorate: true, fencing: true } },
      aCall(),
    );
    expect(promotable).toEqual({ yes: false, because: ['db2 is promoted, and only one node can be'] });
    expect(found).toContain("Pacemaker's promoted instance: db2");
  });

  it('of a current standby without a primary finds nothing against it', () => {
    const nodes = { db1: aNode('db1', { score: '1000', dataStatus: 'STREAMING|ASYNC' }) };
    expect(
      explainState({ ...aSnapshotOfEachState.standby, cluster: { nodes, quorate: true, fencing: true } }, aCall())
        .promotable.yes,
    ).toBe(true);
  });

  it('of an old primary behind its lock quotes the lock', () => {
    const { cells, promotable } = explainState({ ...aSnapshotOfEachState.stopped, lock: true }, aCall());
    expect(cells.start).toMatch(/exit generic: \[FORMER_PRIMARY_LOCKED\] former primary: .* The lock is .*PGSQL.lock$/);
    expect(promotable.because).toContain('PGSQL.lock prevents the start of the server');
  });

  it('of a standby says what a promotion would say', async () => {
    const record = fc.constantFrom(
      undefined,
      'LATEST',
      'STREAMING|SYNC',
      'STREAMING|ASYNC',
      'STREAMING|QUORUM',
      'DISCONNECT',
    );
    const position = fc.constantFrom(undefined, '0000000002000000', '0000000003000000', '0000000004000000');
    const timeline = fc.constantFrom(
      undefined,
      '00000001-7000000000000000001',
      '00000002-7000000000000000001',
      '00000001-1',
    );
    const values = fc.record({
      dataStatus: record,
      handover: position,
      xlogLoc: position,
      timeline,
      acceptLoss: fc.constantFrom(undefined, 'all', '5'),
    });
    const place = fc.constantFrom(
      {},
      { online: false, inMembership: false, expected: 'down' as const },
      { online: false, inMembership: false },
      { online: false },
    );
    const mode = fc.constantFrom(
      { rep_mode: 'async' },
      { rep_mode: 'sync' },
      { rep_mode: 'sync', synchronous_standbys: '1' },
      { rep_mode: 'async', go_alone: 'unproven' },
    );
    const world = fc.record({ own: values, other: values, place, mode, quorate: fc.boolean(), fencing: fc.boolean() });
    await fc.assert(
      fc.property(world, async ({ own, other, place: where, mode: parameters, ...cluster }) => {
        const given = (all: object) =>
          Object.fromEntries(Object.entries(all).filter(([, value]) => value !== undefined)) as Record<string, string>;
        const nodes = { db1: aNode('db1', { ...given(own), score: '1000' }), db2: aNode('db2', given(other), where) };
        const region = new PretendRegion({ ...aSnapshotOfEachState.standby, cluster: { nodes, ...cluster } });
        const call = aCall(parameters);
        const { promotable } = explainState(region.now, call);
        const { exit } = await runAction('promote', call, region);
        expect([promotable.yes, ...promotable.because]).toEqual([exit === 'success', ...promotable.because]);
      }),
      { numRuns: 500 },
    );
  });

  it('agrees with a promotion in every state that time alone does not change', async () => {
    const own = fc.record({
      dataStatus: fc.constantFrom('LATEST', 'STREAMING|ASYNC', 'DISCONNECT'),
      timeline: fc.constantFrom('00000001-7000000000000000001', '00000002-7000000000000000001'),
      baseline: fc.constantFrom('0000000003000000', ''),
    });
    const region = fc.record({
      state: fc.constantFrom('stopped', 'standby', 'primary', 'full', 'hung', 'unreadable'),
      own,
      role: fc.constantFrom('Promoted', 'Unpromoted', undefined),
      later: fc.boolean(),
      lock: fc.boolean(),
      restart: fc.constantFrom('true', 'false'),
    });
    await fc.assert(
      fc.property(region, async ({ state, own: { baseline, ...values }, role, later, lock, restart }) => {
        // A stopped server reports no timeline, so what its promotion finds after the start is not foreseen.
        fc.pre(state !== 'stopped' || (!later && values.timeline.startsWith('00000001')));
        const marks = { ...(baseline === '' ? {} : { baseline }), ...(lock ? { promoting: 'yes' } : {}) };
        const peer = later ? { timeline: '00000003-7000000000000000001' } : {};
        const nodes = { db1: aNode('db1', { ...values, ...marks, score: '1000' }, { role }), db2: aNode('db2', peer) };
        const cluster = { nodes, quorate: true, fencing: true };
        const pretend = new PretendRegion({ ...aSnapshotOfEachState[state], lock, cluster });
        const call = aCall({ restart_on_promote: restart });
        const { promotable } = explainState(pretend.now, call);
        const { exit } = await runAction('promote', call, pretend);
        expect([promotable.yes, ...promotable.because]).toEqual([exit === 'success', ...promotable.because]);
      }),
      { numRuns: 500 },
    );
  });

  it('of a refusal names it with its code, in the cell as well', () => {
    const nodes = { db1: aNode('db1', { score: '1000', dataStatus: 'DISCONNECT' }), db2: aNode('db2') };
    const { promotable, cells } = explainState(
      { ...aSnapshotOfEachState.standby, cluster: { nodes, quorate: true, fencing: true } },
      aCall(),
    );
    expect(promotable.because).toEqual([expect.stringMatching(/^the agent would refuse: \[OUT_OF_DATE\]/)]);
    expect(cells.promote).toMatch(/exit generic: \[OUT_OF_DATE\]/);
  });

  it('of a cell that waits says what comes of it', () => {
    const nodes = { db1: aNode('db1', { score: '1000' }), db2: aNode('db2', { handover: '0000000004000000' }) };
    const { promotable, cells } = explainState(
      { ...aSnapshotOfEachState.standby, cluster: { nodes, quorate: true, fencing: true } },
      aCall(),
    );
    expect(cells.promote).toMatch(/^wait, and if nothing changes: .*exit generic: \[HANDOVER_INCOMPLETE\]/);
    expect(promotable.because[0]).toContain('[HANDOVER_INCOMPLETE]');
  });
});
