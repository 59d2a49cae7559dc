// Two nodes that have ruled each other out get a primary if the data of one are complete.
import { describe, expect, it } from '@jest/globals';
import { runAction } from '../../../../../agent/loop.ts';
import {
  formatPublishedHistory,
  needsWalComparison,
  parsePublishedHistory,
} from '../../../../../agent/rules/election/wal-completeness.ts';
import type { HistoryComparison, Snapshot } from '../../../../../agent/snapshot.ts';
import type { ClusterNode } from '../../../../../lib/pacemaker/cib/state.ts';
import type { ServerStatus } from '../../../../../lib/postgres/server/queries.ts';
import type { EarlierTimeline } from '../../../../../lib/postgres/wal/timeline-history.ts';
import { aCall, aNode, anAnswer, aSnapshotOfEachState, PretendRegion } from '../../pretend-region.ts';

const systemId = '7000000000000000001';
const sum = 'ab12';
type Side = { readonly timeline: number; readonly end: bigint; readonly ancestors?: readonly EarlierTimeline[] };

const lineage = ({ timeline, end, ancestors = [] }: Side) => ({ systemId, timeline, end, ancestors });
const onTwo = (end: bigint, until = 0x2000000n) => ({ timeline: 2, end, ancestors: [{ timeline: 1, until }] });
const onThree = (end: bigint, until = 0x3000000n) => ({
  timeline: 3,
  end,
  ancestors: [
    { timeline: 1, until: 0x2000000n },
    { timeline: 2, until },
  ],
});

type Pair = { readonly mine: Side; readonly theirs: Side; readonly sums?: Record<string, string | undefined> };

function contested({ mine, theirs, sums = { db2: sum } }: Pair, more: Partial<ClusterNode> = {}): Snapshot {
  const out = { dataStatus: 'DISCONNECT', timeline: `00000002-${systemId}` } as const;
  const text = formatPublishedHistory({ lineage: lineage(theirs), sum });
  const nodes = {
    db1: aNode('db1', out, { role: 'Unpromoted' }),
    db2: aNode('db2', { dataStatus: 'DISCONNECT', lineage: text }, { role: 'Unpromoted', ...more }),
  };
  const comparison: HistoryComparison = { lineage: lineage(mine), sum, sums };
  const answer = anAnswer({ timeline: mine.timeline, received: mine.end, replayed: mine.end, walReceiver: false });
  const cluster = { nodes, quorate: true, fencing: true };
  return { ...aSnapshotOfEachState.standby, session: { answer }, cluster, comparison };
}

async function play(action: 'monitor' | 'promote', found: Snapshot) {
  const region = new PretendRegion(found);
  const end = await runAction(action, aCall({ election: 'published' }), region);
  return { end, story: region.story, codes: region.reasons.map(({ code }) => code) };
}

describe('a node that is recorded as out', () => {
  it.each([
    ['is ahead on the same timeline', { mine: onTwo(0x3000000n), theirs: onTwo(0x2f00000n) }],
    ['has the same', { mine: onTwo(0x3000000n), theirs: onTwo(0x3000000n) }],
    ['is on a timeline that the other led to', { mine: onThree(0x3000100n), theirs: onTwo(0x3000000n) }],
  ])('is elected and promoted where it %s', async (_, pair) => {
    const found = contested(pair);
    expect((await play('monitor', found)).story).toContain('set score of db1 to 1000');
    const { end, story } = await play('promote', found);
    expect(end.exit).toBe('success');
    expect(story.indexOf('set dataStatus of db1 to LATEST')).toBeLessThan(story.indexOf('promote server'));
  });

  it.each([
    ['the other is ahead', { mine: onTwo(0x3000000n), theirs: onTwo(0x3000010n) }, '16 bytes of db2 after 0/3000000'],
    ['both have diverged', { mine: onThree(0x4000000n), theirs: onTwo(0x3000020n) }, '32 bytes of db2 after 0/3000000'],
    [
      'the bytes differ',
      { mine: onTwo(0x3000000n), theirs: onTwo(0x3000000n), sums: { db2: 'cd34' } },
      'unknown point',
    ],
    ['they cannot be compared', { mine: onTwo(0x3000000n), theirs: onTwo(0x3000000n), sums: {} }, 'unknown point'],
  ])('is not promoted where %s, and the loss is reported', async (_, pair, loss) => {
    const { end, story } = await play('monitor', contested(pair));
    expect(end).toMatchObject({ exit: 'success', because: { code: 'INCOMPLETE' } });
    expect(JSON.stringify(end.because)).toContain(loss);
    expect(story).not.toContain('set score of db1 to 1000');
    expect((await play('promote', contested(pair))).story).not.toContain('promote server');
  });

  it.each<[string, Partial<ClusterNode>]>([
    ['is not here', { online: false }],
    ['does not run', { role: undefined }],
    ['is the primary', { role: 'Promoted' }],
  ])('is not where the other %s', async (_, more) => {
    const found = contested({ mine: onTwo(0x3000000n), theirs: onTwo(0x3000000n) }, more);
    const { comparison: __, ...unasked } = found; // nothing is compared then
    expect((await play('monitor', unasked)).story).not.toContain('set score of db1 to 1000');
  });
});

it('an administrator’s word promotes a node below a recorded timeline, and the record goes', async () => {
  const found = contested({ mine: onTwo(0x3000000n), theirs: onThree(0x4000000n, 0x2800000n) });
  const nodes = {
    db1: aNode('db1', { dataStatus: 'DISCONNECT', acceptLoss: 'all' }, { role: 'Unpromoted' }),
    db2: aNode('db2', { dataStatus: 'LATEST', timeline: `00000003-${systemId}` }, { role: undefined }),
  };
  const { end, story } = await play('promote', { ...found, cluster: { nodes, quorate: true, fencing: true } });
  expect(end.exit).toBe('success');
  const order = ['set dataStatus of db2 to DISCONNECT', 'delete timeline of db2', 'write PGSQL.lock', 'promote server'];
  expect(story.filter((line) => order.includes(line))).toEqual(order);
});

it('reads the lineage that it writes, and nothing else', () => {
  const published = { lineage: lineage(onThree(0x3000100n)), sum };
  expect(parsePublishedHistory(formatPublishedHistory(published))).toEqual(published);
  const bare = { lineage: lineage({ timeline: 1, end: 1n }), sum: undefined };
  expect(parsePublishedHistory(formatPublishedHistory(bare))).toEqual(bare);
  for (const text of [undefined, '', 'x', '00000001-7 1 - -', `${formatPublishedHistory(published)} more`])
    expect(parsePublishedHistory(text)).toBeUndefined();
});

it('reads no lineage whose timelines or earlier branches are malformed', () => {
  const text = (id: string, earlier: string) => `${id} 0000000003000000 - ${earlier}`;
  expect(parsePublishedHistory(text('0000001F-7', '-'))?.lineage.timeline).toBe(31);
  expect(parsePublishedHistory(text('0000001F-7', '1:0000000002000000'))?.lineage.ancestors).toEqual([
    { timeline: 1, until: 0x2000000n },
  ]);
  for (const [id, earlier] of [
    ['1F-7', '-'],
    ['0000001F-7', '1'],
    ['0000001F-7', '1:0000000002000000,x'],
  ] as const)
    expect(parsePublishedHistory(text(id, earlier))).toBeUndefined();
});

describe('the timeline histories are compared', () => {
  const unpromoted = { role: 'Unpromoted' } as const;
  const out = { dataStatus: 'DISCONNECT' } as const;
  type World = {
    readonly db1?: ClusterNode;
    readonly db2?: ClusterNode;
    readonly db3?: ClusterNode;
    readonly answer?: Partial<ServerStatus>;
    readonly action?: string;
    readonly env?: Record<string, string>;
    readonly members?: string;
  };
  const isCompared = ({ action = 'monitor', env = {}, members = 'db1 db2 db3', answer, ...nodes }: World) => {
    const known = {
      db1: aNode('db1', {}, unpromoted),
      db2: aNode('db2', {}, unpromoted),
      db3: aNode('db3', {}, unpromoted),
      ...nodes,
    };
    const session = { answer: anAnswer({ walReceiver: false, ...answer }) };
    const cluster = { nodes: known, quorate: true, fencing: true };
    const call = aCall({ node_list: members }, env);
    return needsWalComparison(action, { snapshot: { ...aSnapshotOfEachState.standby, session, cluster }, call });
  };
  const contestedBy = { db2: aNode('db2', out, unpromoted) };

  it.each<[string, World]>([
    ['if one of several standbys is ruled out', contestedBy],
    ['in a pair too', { ...contestedBy, members: 'db1 db2' }],
    ['by a promotion too', { ...contestedBy, action: 'promote' }],
    ['if this node is ruled out', { db1: aNode('db1', out, unpromoted) }],
    ['if another node has started it', { db3: aNode('db3', { lineage: 'any' }, unpromoted) }],
    ['if a later promotion is recorded', { db2: aNode('db2', { timeline: `00000002-${systemId}` }, unpromoted) }],
  ])('%s', (_, world) => expect(isCompared(world)).toBe(true));

  it.each<[string, World]>([
    ['if no record rules a member out', {}],
    ['by a probe', { ...contestedBy, env: { OCF_RESKEY_CRM_meta_interval: '0' } }],
    ['by a start', { ...contestedBy, action: 'start' }],
    ['by a standby that follows a primary', { ...contestedBy, answer: { walReceiver: true } }],
    ['by a primary', { ...contestedBy, answer: { inRecovery: false } }],
    ['while a member is offline', { ...contestedBy, db3: aNode('db3', {}, { ...unpromoted, online: false }) }],
    ['while a member runs no instance', { ...contestedBy, db3: aNode('db3') }],
    ['beside a primary', { ...contestedBy, db3: aNode('db3', {}, { role: 'Promoted' }) }],
    ['by a node without peers', { db1: aNode('db1', out, unpromoted), members: 'db1' }],
  ])('not %s', (_, world) => expect(isCompared(world)).toBe(false));
});
