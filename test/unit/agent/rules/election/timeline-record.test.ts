// A promotion without a record, or with a lost one, is recorded from the data when their server runs again.
import { describe, expect, it } from '@jest/globals';
import type { RuleArguments } from '../../../../../agent/decision.ts';
import { runAction } from '../../../../../agent/loop.ts';
import {
  deleteLaterPromotions,
  findHistoryMismatch,
  formatTimelineId,
  hasRogueData,
  parseTimelineId,
  recordMissingPromotion,
  recordStartedPromotionTimeline,
  recordOwnTimeline,
  recordPrimaryTimeline,
} from '../../../../../agent/rules/election/timeline-record.ts';
import type { Snapshot } from '../../../../../agent/snapshot.ts';
import { describeStep as inWords } from '../../../../../agent/steps.ts';
import type { ClusterNode } from '../../../../../lib/pacemaker/cib/state.ts';
import { aCall, aNode, anAnswer, aSnapshot, aSnapshotOfEachState, PretendRegion } from '../../pretend-region.ts';

const timelineOf = (n: number, system = '7000000000000000001') => `0000000${n}-${system}`;

/** What a standby on timeline 3 that is recorded as out does about the record. */
async function recorded(action: 'start' | 'monitor', db2: ClusterNode, lock = true): Promise<readonly string[]> {
  const nodes = { db1: aNode('db1', { status: 'HS:alone', dataStatus: 'DISCONNECT' }), db2 };
  const region = new PretendRegion(
    aSnapshot({
      ...aSnapshotOfEachState.standby,
      session: { answer: anAnswer({ timeline: 3, walReceiver: false }) },
      lock,
      cluster: { nodes, quorate: true, fencing: true },
    }),
  );
  await runAction(action, aCall(), region);
  return region.story.filter((line) => line.includes('timeline'));
}

describe.each(['start', 'monitor'] as const)('at its %s, a standby whose data are of a later timeline', (action) => {
  const below = { dataStatus: 'LATEST', timeline: timelineOf(2) } as const;

  it('than any recorded one records it, even if it is out', async () => {
    expect(await recorded(action, aNode('db2', below))).toEqual([`set timeline of db1 to ${timelineOf(3)}`]);
  });

  it('records nothing where no promotion of it has started', async () => {
    expect(await recorded(action, aNode('db2', below), false)).toEqual([]);
  });

  it('records nothing beside a primary, which others follow', async () => {
    expect(await recorded(action, aNode('db2', below, { role: 'Promoted' }))).toEqual([]);
  });

  it.each([
    ['where another has it recorded', aNode('db2', { timeline: timelineOf(3) })],
    ['where nothing is recorded yet', aNode('db2')],
    ['of another system', aNode('db2', { timeline: timelineOf(2, '7000000000000000002') })],
  ])('records nothing %s', async (_, db2) => expect(await recorded(action, db2)).toEqual([]));
});

it('from then on no node below it is elected', async () => {
  const region = new PretendRegion(
    aSnapshot({
      ...aSnapshotOfEachState.standby,
      session: { answer: anAnswer({ timeline: 2, walReceiver: false }) },
      cluster: {
        nodes: { db1: aNode('db1', { dataStatus: 'LATEST' }), db2: aNode('db2', { timeline: timelineOf(3) }) },
        quorate: true,
        fencing: true,
      },
    }),
  );
  await runAction('monitor', aCall({ election: 'published' }), region);
  expect(region.reasons.at(-1)).toMatchObject({ code: 'BEHIND_TIMELINE', node: 'db2' });
});

const system = '7000000000000000001';
const answerOn = (timeline: number, systemIdentifier = system) => anAnswer({ timeline, systemIdentifier });

/** db1 with these records of the others. */
function aContext(nodes: readonly ClusterNode[], changes: Partial<Snapshot> = {}): RuleArguments {
  const all = Object.fromEntries([aNode('db1'), ...nodes].map((node) => [node.name, node]));
  return { snapshot: aSnapshot({ cluster: { nodes: all, quorate: true, fencing: true }, ...changes }), call: aCall() };
}

it('a timeline is written as 8 hexadecimal digits, and read again', () => {
  const text = formatTimelineId({ timeline: 31, systemIdentifier: '7' });
  expect(text).toBe('0000001F-7');
  expect(parseTimelineId(text)).toEqual({ timeline: '0000001F', system: '7' });
  expect([undefined, '', 'yes', '1-7', '0000001F-x', '0000001F-7 '].map(parseTimelineId)).toEqual(
    Array(6).fill(undefined),
  );
});

describe('the history of a server', () => {
  const mismatch = (timeline: number, nodes: readonly ClusterNode[], changes: Partial<Snapshot> = {}) =>
    findHistoryMismatch(answerOn(timeline), aContext(nodes, changes));
  const recorded = [aNode('db2', { timeline: timelineOf(2) })];

  it('fits the recorded promotion of the same timeline, and no record at all', () => {
    expect(mismatch(2, recorded)).toBeUndefined();
    expect(mismatch(3, [aNode('db2')])).toBeUndefined();
  });

  it('does not fit a later promotion, or another system', () => {
    expect(mismatch(1, recorded)).toEqual({
      code: 'BEHIND_TIMELINE',
      mine: '00000001',
      node: 'db2',
      theirs: '00000002',
    });
    expect(mismatch(2, [aNode('db2', { timeline: timelineOf(2, '8') })])).toEqual({
      code: 'FOREIGN_SYSTEM',
      mine: system,
      node: 'db2',
      theirs: '8',
      resource: 'pg',
    });
  });

  it('does not fit where no promotion to its timeline was recorded or started', () => {
    expect(mismatch(3, recorded)).toEqual({ code: 'ROGUE_TIMELINE', mine: '00000003', highest: '00000002' });
    expect(mismatch(3, recorded, { lock: true })).toBeUndefined();
    expect(mismatch(3, [...recorded, aNode('db1', { dataStatus: 'LATEST' })])).toBeUndefined();
    expect(mismatch(3, [...recorded, aNode('db1', { promoting: 'yes' })])).toBeUndefined();
  });

  it('is compared with nothing if the server has no system identifier', () =>
    expect(findHistoryMismatch(answerOn(3, ''), aContext(recorded))).toBeUndefined());
});

describe('the data of a stopped server', () => {
  const recorded = aNode('db2', { timeline: `00000010-${system}` });
  const out = aNode('db1', { dataStatus: 'STREAMING|ASYNC' });
  const isRogue = (nodes: readonly ClusterNode[], changes: Partial<Snapshot> = {}) =>
    hasRogueData(aContext(nodes, { standbySignal: true, ...changes }));

  it.each<[string, readonly ClusterNode[], Partial<Snapshot>]>([
    ['are marked', [], { lock: true, rogueLock: true }],
    ['are on a timeline beyond every record', [recorded], { walTimeline: 17 }],
    ['were promoted outside the cluster before any record', [], { standbySignal: false, ranAsStandby: true }],
    ['ran as a primary that no record has', [out, recorded], { standbySignal: false }],
  ])('are a rogue’s if they %s', (_, nodes, changes) => expect(isRogue(nodes, changes)).toBe(true));

  it.each<[string, readonly ClusterNode[], Partial<Snapshot>]>([
    ['have the lock of a promotion', [out, recorded], { lock: true, standbySignal: false, walTimeline: 17 }],
    ['are on the recorded timeline', [recorded], { walTimeline: 16 }],
    ['are on a timeline that is not known', [recorded], {}],
    [
      'are on the timeline of a promotion that has started',
      [aNode('db1', { promoting: 'yes' }), recorded],
      { walTimeline: 17 },
    ],
    ['ran as the primary of a region without records', [out], { standbySignal: false, walTimeline: 17 }],
    ['ran as the last primary', [aNode('db1', { dataStatus: 'LATEST' }), recorded], { standbySignal: false }],
    [
      'ran as a standby, and then as the last primary',
      [aNode('db1', { dataStatus: 'LATEST' })],
      { standbySignal: false, ranAsStandby: true },
    ],
    ['have no record of their own', [recorded], { standbySignal: false }],
    ['ran as a standby', [out, recorded], {}],
    ['are a new base backup', [out, recorded], { standbySignal: false, freshBackup: true }],
  ])('are no rogue’s if they %s', (_, nodes, changes) => expect(isRogue(nodes, changes)).toBe(false));

  it('show a started promotion, which is then recorded', () => {
    const steps = (nodes: readonly ClusterNode[], changes: Partial<Snapshot>) =>
      recordStartedPromotionTimeline(aContext(nodes, changes)).map(inWords);
    const started = { lock: true, walTimeline: 17 };
    expect(steps([recorded], started)).toEqual([`set timeline of db1 to 00000011-${system}`]);
    expect(steps([recorded], { ...started, walTimeline: 16 })).toEqual([]);
    expect(steps([recorded], { ...started, walTimeline: undefined })).toEqual([]);
    expect(steps([recorded], { walTimeline: 17 })).toEqual([]);
    expect(steps([], started)).toEqual([]);
  });
});

describe('the record of a promotion', () => {
  const [first, second] = [aNode('db2', { timeline: timelineOf(1) }), aNode('db3', { timeline: timelineOf(2) })];
  const record = (timeline: number, nodes: readonly ClusterNode[]) =>
    recordOwnTimeline(timelineOf(timeline), aContext(nodes));

  it('is written if no record is as late, and fails the action if it cannot be', () => {
    const step = { do: 'set attribute', node: 'db1', key: 'timeline', value: timelineOf(3), must: true };
    expect([record(3, [first, second]), record(3, [])]).toEqual([[step], [step]]);
    expect([record(2, [first, second]), record(1, [first])]).toEqual([[], []]);
    expect(record(3, [aNode('db2', { timeline: timelineOf(1, '8') })])).toEqual([]);
  });

  it('that only the data show is written if every record is earlier', () => {
    const steps = (timeline: number, nodes: readonly ClusterNode[]) =>
      recordMissingPromotion(answerOn(timeline), aContext(nodes, { lock: true })).map(inWords);
    expect(steps(3, [first, second])).toEqual([`set timeline of db1 to ${timelineOf(3)}`]);
    expect([steps(2, [first, second]), steps(2, [])]).toEqual([[], []]);
  });

  it('is deleted if the timeline is later than that of the data, and fails the action if it cannot be', () => {
    const step = { do: 'set attribute', node: 'db3', key: 'timeline', value: undefined, must: true };
    expect(deleteLaterPromotions(answerOn(1), aContext([first, second]))).toEqual([step]);
  });

  it('of a primary that runs pgsql is written by its standby', () => {
    const steps = (
      timeline: number,
      nodes: readonly ClusterNode[],
      more: { primary?: string | undefined; walReceiver?: boolean } = {},
    ) => {
      const { primary, walReceiver = true } = { primary: 'db2', ...more };
      return recordPrimaryTimeline({ ...answerOn(timeline), walReceiver }, primary, aContext(nodes)).map(inWords);
    };
    expect(steps(2, [first])).toEqual([`set timeline of db2 to ${timelineOf(2)}`]);
    expect(steps(1, [aNode('db2'), aNode('db3', { timeline: timelineOf(1) })])).toEqual([]);
    expect(steps(2, [aNode('db2')])).toEqual([]);
    expect(steps(2, [first], { walReceiver: false })).toEqual([]);
    expect(steps(2, [first], { primary: undefined })).toEqual([]);
    expect(recordPrimaryTimeline(answerOn(2, ''), 'db2', aContext([first]))).toEqual([]);
  });
});
