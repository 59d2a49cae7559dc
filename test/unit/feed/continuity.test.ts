import { describe, expect, it } from '@jest/globals';
import { formatBacklogPage } from '../../../feed/picture/page.ts';
import { parseSamples } from '../../../feed/picture/samples.ts';
import { findPendingError } from '../../../feed/rules/apply-error.ts';
import {
  findMissingRowsCause,
  findAutomaticRepairObstacle,
  parseFeedRecord,
  type ContinuityFacts,
} from '../../../feed/rules/continuity.ts';
import { planSlotRemoval } from '../../../feed/rules/steps/slot-renewal.ts';
import { computeFeedStatus } from '../../../feed/rules/stream.ts';
import { aCandidate, aGlobal, aSubscription } from './pretend-feed.ts';

const region = { system: '7001', timeline: 3 };
const record = { ...region, globalTimeline: 1, isCompared: true };
const slot = { walStatus: 'reserved', isCopiedToStandbys: false };
const carried = { ...slot, isCopiedToStandbys: true };
const whole: ContinuityFacts = { record, region, slot, globalTimeline: 1 };
const promoted = { ...region, timeline: 5 };

describe('a gap in a feed', () => {
  it.each<[string, Partial<ContinuityFacts>, string | undefined]>([
    ['nothing has changed', {}, undefined],
    ['a former primary is promoted again, with its old slot', { region: promoted }, 'lost'],
    ['a standby with a synchronised slot is promoted', { region: promoted, slot: carried }, undefined],
    ['a repair was killed before its new slot', { record: { ...record, timeline: 0 }, slot: carried }, 'lost'],
    ['a repair was killed after its new slot', { record: { ...record, isCompared: false } }, 'incomplete'],
    ['another system answers', { region: { ...region, system: '7002' }, slot: carried }, 'lost'],
    ['an asynchronous global standby is promoted', { globalTimeline: 2 }, 'incomplete'],
    ['a synchronous one is promoted', { globalTimeline: 2, record: { ...region, isCompared: true } }, undefined],
  ])('if %s', (_, changes, state) => expect(findMissingRowsCause({ ...whole, ...changes })?.state).toBe(state));

  it.each<[Partial<ContinuityFacts>, boolean, string | undefined]>([
    [{ region: promoted }, true, undefined],
    [{ record: { ...record, timeline: 0 } }, false, undefined],
    [{ region: promoted }, false, 'the feed is paused'],
    [{ region: { ...region, timeline: 2 } }, true, 'the region is on an earlier timeline than before'],
    [{ region: { ...region, system: '7002' } }, true, 'the system identifier of the region has changed'],
    [{ slot: { ...slot, otherDatabase: 'old' } }, true, 'the slot belongs to the database old'],
    [{ record: undefined }, true, 'the subscription has no record of the region’s system identifier and timeline'],
  ])('is repaired automatically only from the same data: %j', (changes, isEnabled, obstacle) =>
    expect(findAutomaticRepairObstacle({ ...whole, ...changes }, isEnabled)).toBe(obstacle),
  );

  it.each([null, 'ours', 'cfha feed: null', 'cfha feed: {'])('has no record in the comment %j', (comment) =>
    expect(parseFeedRecord(comment)).toBeUndefined(),
  );
});

describe('the renewal of a slot', () => {
  const withSlot = aCandidate({ facts: { slots: [{ ...slot, name: 'region_10_subscription', isActive: false }] } });

  it('records the gap before anything else', () =>
    expect(planSlotRemoval(withSlot, { ...aGlobal, subscriptions: [aSubscription] }, '').statements[0]).toMatch(
      /^comment on subscription .*"timeline":0/,
    ));

  it('drops no slot that may belong to another database', () =>
    expect(planSlotRemoval(withSlot, aGlobal, '').statements).toEqual([]));
});

describe('the error that stops a feed', () => {
  const log = `2026-12-25 09:00:01.120 UTC [71] ERROR:  duplicate key value violates unique constraint "t3_pkey"
2026-12-25 09:00:01.120 UTC [71] DETAIL:  Key (id)=(7) already exists.
2026-12-25 09:00:01.120 UTC [71] CONTEXT:  processing remote data for replication origin "pg_16500" during message type "INSERT" for replication target relation "public.t3" in transaction 750, finished at 0/1A2B3C0
`;
  it.each([
    ['pg_16500', '0/1A2B000', 'duplicate key value violates unique constraint "t3_pkey": Key (id)=(7) already exists.'],
    ['pg_16500', '0/1A2B3F0', undefined],
    ['pg_1650', '0/1A2B000', undefined],
  ])('of %s at %s is %s', (origin, applied, error) => expect(findPendingError(log, { origin, applied })).toBe(error));
});

describe('the page of the backlog', () => {
  const samples = [3, undefined, 4].map((timeline, n) => ({
    atMs: n * 1000,
    region: 10,
    state: 'streaming',
    bytes: n,
    timeline,
  }));
  const feed = computeFeedStatus({
    region: 10,
    subscription: '<script>',
    subscriber: undefined,
    publisher: { readError: '' },
  });
  const page = formatBacklogPage([feed], samples);

  it('stores its samples', () => expect(parseSamples(page)).toEqual(samples));
  it('marks a promotion once', () => expect(page.match(/class="region"/g)).toHaveLength(1));
  it('escapes text', () => expect(page).not.toContain('<script>'));
  it('is not confused with another file', () => expect(parseSamples('<html></html>')).toBeUndefined());
});

it('a repair that has left a table is repeated automatically only after a new gap', () => {
  const region = { system: '7', timeline: 1 };
  const record = { ...region, isCompared: false, unrepaired: 'actor' };
  const left = { record, region, slot: { walStatus: 'reserved', isCopiedToStandbys: false }, globalTimeline: 1 };
  expect(findAutomaticRepairObstacle(left, true)).toContain('actor');
  expect(findAutomaticRepairObstacle({ ...left, slot: undefined }, true)).toBeUndefined();
  expect(findAutomaticRepairObstacle({ ...left, record: { ...record, cause: 'skip' } }, true)).toBeUndefined();
});
