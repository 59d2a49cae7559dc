// A server that runs as a primary is the region's primary only by a recorded promotion.
import { describe, expect, it } from '@jest/globals';
import { runAction } from '../../../../../agent/loop.ts';
import { findRogueReason, findRogueReasonInCib } from '../../../../../agent/rules/election/rogue-primary.ts';
import type { Snapshot } from '../../../../../agent/snapshot.ts';
import type { ClusterNode } from '../../../../../lib/pacemaker/cib/state.ts';
import { aCall, aNode, aPrimary, aSnapshotOfEachState, PretendRegion } from '../../pretend-region.ts';

const timelineOf = (n: number) => `0000000${n}-7000000000000000001`;
const probe = { OCF_RESKEY_CRM_meta_interval: '0' };
const promoted = { role: 'Promoted' } as const;

type Found = {
  readonly db1: ClusterNode;
  readonly db2: ClusterNode;
  readonly timeline: number;
  readonly lock?: boolean;
};

function seen({ db1, db2, timeline, lock = false }: Found): Snapshot {
  const cluster = { nodes: { db1, db2 }, quorate: true, fencing: true };
  return { ...aSnapshotOfEachState.primary, session: { answer: aPrimary({ timeline, senders: [] }) }, lock, cluster };
}

async function watch(found: Snapshot, env: Record<string, string> = {}, mode = 'async') {
  const region = new PretendRegion(found);
  const end = await runAction('monitor', aCall({ rep_mode: mode }, env), region);
  return { end, story: region.story };
}

const old: Found = {
  db1: aNode('db1', { dataStatus: 'DISCONNECT', timeline: timelineOf(1) }),
  db2: aNode('db2', { dataStatus: 'LATEST', timeline: timelineOf(2) }, promoted),
  timeline: 1,
};

const rogues: readonly (readonly [string, Found])[] = [
  ['the old primary, started by something else, beside its successor', old],
  [
    'a standby that was promoted by hand, beside the primary',
    {
      db1: aNode('db1', { dataStatus: 'STREAMING|ASYNC' }, { role: 'Unpromoted' }),
      db2: aNode('db2', { dataStatus: 'LATEST', timeline: timelineOf(1) }, promoted),
      timeline: 2,
    },
  ],
  [
    'the old primary, while its successor has left',
    {
      db1: aNode('db1', { dataStatus: 'DISCONNECT', timeline: timelineOf(1) }),
      db2: aNode('db2', { dataStatus: 'LATEST', timeline: timelineOf(2) }, { online: false }),
      timeline: 1,
    },
  ],
  [
    'a standby that was promoted by hand, after the primary was lost',
    {
      db1: aNode('db1', { dataStatus: 'STREAMING|SYNC' }),
      db2: aNode('db2', { dataStatus: 'LATEST', timeline: timelineOf(1) }, { online: false }),
      timeline: 2,
    },
  ],
  [
    'a standby of a primary whose promotions are not recorded, as pgsql leaves them',
    {
      db1: aNode('db1', { dataStatus: 'STREAMING|ASYNC' }, { role: 'Unpromoted' }),
      db2: aNode('db2', { dataStatus: 'LATEST' }, promoted),
      timeline: 2,
    },
  ],
];

describe.each(['async', 'sync'])('in mode %s', (mode) => {
  describe.each([
    ['a probe', probe],
    ['a monitor', {}],
  ])('%s', (_, env) => {
    it.each(rogues)('reports %s as failed, and writes nothing of another node', async (__, found) => {
      const { end, story } = await watch(seen(found), env, mode);
      expect(end).toMatchObject({ exit: 'generic', because: { code: 'PROMOTED_BY_HAND' } });
      expect(story).toEqual(['set score of db1 to -INFINITY', 'write PGSQL.lock']);
    });

    it('keeps the lock of a former primary as it is', async () => {
      const { story } = await watch(seen({ ...old, lock: true }), env, mode);
      expect(story).toEqual(['set score of db1 to -INFINITY']);
    });
  });
});

const primaries: readonly (readonly [string, Found])[] = [
  [
    'after a restart of the cluster in maintenance mode',
    {
      db1: aNode('db1', { dataStatus: 'LATEST', timeline: timelineOf(2) }),
      db2: aNode('db2', { dataStatus: 'STREAMING|ASYNC' }),
      timeline: 2,
    },
  ],
  ['that no cluster has ever promoted', { db1: aNode('db1'), db2: aNode('db2'), timeline: 5 }],
  [
    'that pgsql has promoted, and whose record of ours is older',
    {
      db1: aNode('db1', { dataStatus: 'LATEST', timeline: timelineOf(2) }),
      db2: aNode('db2', { dataStatus: 'STREAMING|ASYNC', timeline: timelineOf(3) }),
      timeline: 5,
    },
  ],
  [
    'whose promotion was killed before it was recorded',
    {
      db1: aNode('db1', { dataStatus: 'STREAMING|ASYNC', promoting: `${timelineOf(1)} db2=LATEST` }),
      db2: aNode('db2', { dataStatus: 'DISCONNECT', timeline: timelineOf(1) }, { online: false }),
      timeline: 2,
      lock: true,
    },
  ],
];

describe('a probe takes over a primary', () => {
  it.each(primaries)('%s', async (_, found) => {
    const { end, story } = await watch(seen(found), probe);
    expect(end.exit).toBe('promoted');
    expect(story).toContain('set score of db1 to 1000');
  });
});

it('the promoted instance fails where a later promotion is recorded, whether its node is here or not', async () => {
  const db1 = aNode('db1', { dataStatus: 'LATEST', timeline: timelineOf(2) }, promoted);
  const db2 = aNode('db2', { timeline: timelineOf(7) }, { online: false });
  expect((await watch(seen({ db1, db2, timeline: 2 }))).end).toMatchObject({ because: { code: 'PROMOTED_BY_HAND' } });
});

it('a probe without quorum takes over no primary, whatever its own copy of the records tells', async () => {
  const db1 = aNode('db1', { dataStatus: 'LATEST', timeline: timelineOf(2) });
  const found = seen({ db1, db2: aNode('db2', { dataStatus: 'STREAMING|SYNC' }, { online: false }), timeline: 2 });
  const blind = { ...found, cluster: { nodes: {}, fencing: true, ...found.cluster, quorate: false } };
  expect((await watch(blind, probe)).end).toMatchObject({ because: { code: 'PROMOTED_BY_HAND' } });
  expect((await watch({ ...blind, cluster: { ...blind.cluster, ignoresQuorum: true } }, probe)).end.exit).toBe(
    'promoted',
  );
});

it('the lock of an earlier promotion speaks for no server that something else has started', async () => {
  const db1 = aNode('db1', { dataStatus: 'DISCONNECT', timeline: timelineOf(2) });
  const db2 = aNode('db2', { dataStatus: 'STREAMING|SYNC', promoting: `${timelineOf(2)} db1=LATEST` });
  const { end } = await watch(seen({ db1, db2, timeline: 2, lock: true }), probe);
  expect(end).toMatchObject({ because: { code: 'PROMOTED_BY_HAND' } });
});

it('in sync mode a probe that takes over a primary records the others as out first', async () => {
  const db1 = aNode('db1', { dataStatus: 'LATEST', timeline: timelineOf(2) });
  const db2 = aNode('db2', { dataStatus: 'STREAMING|SYNC', score: '100' });
  const { end, story } = await watch(seen({ db1, db2, timeline: 2 }), probe, 'sync');
  expect(end.exit).toBe('promoted');
  expect(story.slice(0, 4)).toEqual([
    'set promoting of db1 to yes', // others wait, should this end between two records
    'set dataStatus of db2 to DISCONNECT',
    'set score of db2 to -INFINITY',
    'set score of db1 to 1000',
  ]);
  expect(story).toContain('delete promoting of db1');
});

it('in sync mode a probe whose records change nothing says which are missing', async () => {
  const db1 = aNode('db1', { dataStatus: 'LATEST', timeline: timelineOf(2) });
  const db2 = aNode('db2', { dataStatus: 'STREAMING|SYNC', score: '100' });
  const region = new PretendRegion(seen({ db1, db2, timeline: 2 }));
  const deaf = { look: () => region.look(), act: () => Promise.resolve(undefined), report: () => undefined };
  const call = aCall({ rep_mode: 'sync' }, probe);
  const { exit, because } = await runAction('monitor', call, deaf);
  expect([exit, because?.code]).toEqual(['promoted', 'ATTRIBUTE_NOT_WRITTEN']);
});

it('of two promoted instances the one of the earlier promotion fails', async () => {
  const db1 = aNode('db1', { dataStatus: 'LATEST', timeline: timelineOf(2) }, promoted);
  const db2 = aNode('db2', { dataStatus: 'LATEST', timeline: timelineOf(3) }, promoted);
  expect((await watch(seen({ db1, db2, timeline: 2 }))).end).toMatchObject({ because: { code: 'PROMOTED_BY_HAND' } });
});

it('promote does not make a primary of what was promoted by hand', async () => {
  const db1 = aNode('db1', { dataStatus: 'STREAMING|ASYNC' }, { role: 'Unpromoted' });
  const db2 = aNode('db2', { dataStatus: 'LATEST', timeline: timelineOf(1) }, { online: false, expected: 'down' });
  const region = new PretendRegion(seen({ db1, db2, timeline: 2 }));
  const end = await runAction('promote', aCall(), region);
  expect(end).toMatchObject({ exit: 'generic', because: { code: 'PROMOTED_BY_HAND' } });
  expect(region.story).toEqual(['set score of db1 to -INFINITY', 'write PGSQL.lock']);
});

describe('what ended as a primary without a promotion', () => {
  const db1 = aNode('db1', { dataStatus: 'STREAMING|ASYNC' }, { role: 'Unpromoted' });
  const db2 = aNode('db2', { dataStatus: 'LATEST', timeline: timelineOf(1) }, { online: false });
  const cluster = { nodes: { db1, db2 }, quorate: true, fencing: true };

  it.each(['stop', 'demote'] as const)('is marked by %s, and not started as a standby unseen', async (action) => {
    const region = new PretendRegion({ ...aSnapshotOfEachState.primary, cluster });
    await runAction(action, aCall({ demote_to: 'standby' }, { OCF_RESKEY_CRM_meta_notify_slave_uname: ' ' }), region);
    expect(region.story).toContain('write PGSQL.lock');
    expect(region.story.join()).not.toMatch(/remove PGSQL.lock|start server|handover/);
  });

  it('is started as a standby that follows nothing, while there is no primary to compare with', async () => {
    const stopped = { ...aSnapshotOfEachState.stopped, lock: true, rogueLock: true, cluster };
    const region = new PretendRegion({ ...stopped, evidence: { verdict: 'no primary', because: 'no answer' } });
    await runAction('start', aCall(), region);
    expect(region.story).toContain('start server (isolated)');
    expect(region.story).not.toContain('remove PGSQL.lock');
  });

  it('is restarted when there is a primary to compare with', async () => {
    const nodes = { db1, db2: aNode('db2', { dataStatus: 'LATEST' }, promoted) };
    const found = { ...aSnapshotOfEachState.standby, lock: true, rogueLock: true, cluster: { ...cluster, nodes } };
    expect(await runAction('monitor', aCall(), new PretendRegion(found))).toMatchObject({
      exit: 'generic',
      because: { code: 'COMPARE_FIRST' },
    });
  });
});

describe('a server without a free connection that runs as a primary', () => {
  const full = (db1: ClusterNode, db2: ClusterNode): Snapshot => ({
    ...aSnapshotOfEachState.full,
    cluster: { nodes: { db1, db2 }, quorate: true, fencing: true },
  });
  const standby = aNode('db1', { dataStatus: 'STREAMING|ASYNC' }, { role: 'Unpromoted' });

  it('fails beside the primary', async () => {
    const { end } = await watch(full(standby, aNode('db2', { dataStatus: 'LATEST' }, promoted)));
    expect(end).toMatchObject({ exit: 'generic', because: { code: 'PROMOTED_BY_HAND' } });
  });

  it.each([
    ['is the promoted instance', aNode('db1', {}, promoted), aNode('db2', {}, promoted)],
    ['has the latest data by the record', aNode('db1', { dataStatus: 'LATEST' }), aNode('db2', {}, promoted)],
    ['has no other primary beside it', standby, aNode('db2')],
  ])('is left alone where it %s', async (_, db1, db2) => {
    expect((await watch(full(db1, db2))).end.exit).toBe('promoted');
  });
});

describe('a running primary that the cluster has not promoted', () => {
  const peer = (values = {}) => aNode('db2', values, promoted);
  const why = (db1: ClusterNode, db2: ClusterNode, lock = false) =>
    findRogueReason(aPrimary({ timeline: 2 }), { snapshot: seen({ db1, db2, timeline: 2, lock }), call: aCall() });
  const rogue = (text: string) => ({ code: 'PROMOTED_BY_HAND', why: text });
  const inPromotion = aNode('db1', { dataStatus: 'STREAMING|ASYNC', promoting: 'yes' });

  it('is a rogue beside the promoted node, even if its own promotion has started', () =>
    expect(why(inPromotion, peer({ dataStatus: 'LATEST' }), true)).toEqual(rogue('db2 is the primary')));

  it('is the primary if it alone is recorded as the latest', () => {
    const latest = aNode('db1', { dataStatus: 'LATEST' });
    expect(why(latest, peer({ dataStatus: 'STREAMING|ASYNC' }))).toBeUndefined();
    expect(why(latest, peer({ dataStatus: 'LATEST' }))).toEqual(rogue('db2 is the primary'));
    expect(why(aNode('db1', { dataStatus: 'DISCONNECT' }), peer())).toEqual(rogue('db2 is the primary'));
  });

  it('is the primary if Pacemaker has promoted it, whatever its record is', () =>
    expect(why(aNode('db1', { dataStatus: 'DISCONNECT' }, promoted), aNode('db2'))).toBeUndefined());

  it('stays a rogue once its data are locked, even if Pacemaker counts it as promoted', () => {
    const running = seen({ db1: aNode('db1', { dataStatus: 'LATEST' }, promoted), db2: aNode('db2'), timeline: 2 });
    const snapshot = { ...running, lock: true, rogueLock: true };
    expect(findRogueReason(aPrimary({ timeline: 2 }), { snapshot, call: aCall() })?.code).toBe('PROMOTED_BY_HAND');
  });

  it('is not adopted if the cluster has started it as a standby, unless the agent has ordered the promotion', () => {
    const standby = aNode('db1', { status: 'HS:alone' });
    expect(why(standby, aNode('db2'))).toEqual(rogue('no promotion of this node is recorded'));
    expect(why(standby, aNode('db2'), true)).toBeUndefined();
  });

  it('is adopted only where no promotion was ever recorded', () => {
    const none = rogue('no promotion of this node is recorded');
    expect(why(aNode('db1'), aNode('db2'))).toBeUndefined();
    expect(why(aNode('db1', { timeline: timelineOf(2) }), aNode('db2'))).toBeUndefined();
    expect(why(aNode('db1', { timeline: timelineOf(1) }), aNode('db2'))).toEqual(none);
    expect(why(aNode('db1'), aNode('db2', { timeline: timelineOf(2) }))).toEqual(none);
    expect(why(aNode('db1'), aNode('db2', { dataStatus: 'LATEST' }))).toEqual(none);
    expect(why(aNode('db1', { dataStatus: 'STREAMING|ASYNC' }), aNode('db2'))).toEqual(none);
  });
});

describe('a server that does not answer', () => {
  const why = (db1: ClusterNode, db2: ClusterNode, env = {}) =>
    findRogueReasonInCib({ snapshot: seen({ db1, db2, timeline: 2 }), call: aCall({}, env) });
  const out = aNode('db1', { dataStatus: 'DISCONNECT' });

  it.each<[string, string | undefined, Parameters<typeof why>]>([
    [
      'is a rogue for a probe if its record is not the latest',
      'no promotion of this node is recorded',
      [out, aNode('db2'), probe],
    ],
    ['is left alone by a monitor with that record', undefined, [out, aNode('db2')]],
    ['is left alone by a probe without a record', undefined, [aNode('db1'), aNode('db2'), probe]],
    [
      'is left alone by a probe if its record is the latest',
      undefined,
      [aNode('db1', { dataStatus: 'LATEST' }), aNode('db2'), probe],
    ],
    ['is a rogue beside the promoted node', 'db2 is the primary', [aNode('db1'), aNode('db2', {}, promoted), probe]],
  ])('%s', (_, expected, found) =>
    expect(why(...found)).toEqual(expected && { code: 'PROMOTED_BY_HAND', why: expected }),
  );
});

it.each([
  ['generic', 'async', {}, '1000'],
  ['generic', 'sync', {}, '1000'],
  ['promoted', 'async', {}, '100'],
  ['promoted', 'async', { score: '1000' }, '1000'],
])(
  'the probe of the recorded primary ends as %s in mode %s, with %j beside the score %s',
  async (exit, mode, own, score) => {
    const db1 = aNode('db1', { dataStatus: 'LATEST', timeline: timelineOf(1), ...own });
    const db2 = aNode('db2', { dataStatus: 'STREAMING|SYNC', score }, { role: 'Unpromoted' });
    expect((await watch(seen({ db1, db2, timeline: 1, lock: true }), probe, mode)).end).toMatchObject({ exit });
  },
);
