import { describe, expect, it } from '@jest/globals';
import { judgeDivergence } from '../../../../agent/rules/rejoin/divergence.ts';
import { calculateLongestRoundTrips } from '../../../../sites/lease/timing.ts';
import { findSituation } from '../../../../sites/rules/classification.ts';
import type { Facts } from '../../../../sites/rules/facts.ts';
import { concludeFromEvidence, noEvidence, updateEvidence } from '../../../../sites/rules/loss/bound.ts';
import { findFailoverObstacle } from '../../../../sites/rules/role-change.ts';
import { hasOtherPrimaryNoLease } from '../../../../sites/rules/serving/other-site.ts';
import { findRepair, mayRejoinUnattended, paceRepair, type Repair } from '../../../../sites/rules/serving/repair.ts';
import { decideSiteSteps } from '../../../../sites/rules/situations.ts';
import { aPrimary, aStandby, allSay, hungStorage, silent } from '../pretend-sites.ts';

type Rows<T> = [string, Partial<Facts>, T][];

const steps = (facts: Facts) => decideSiteSteps(facts).steps.map((step) => step.do);
const ended = allSay({ epoch: 1, holder: 'first', waitMs: 0 });
const replaced = { other: aStandby.other, reports: allSay({ epoch: 2, holder: 'second', waitMs: 900 }) };
const crashed: Facts = { ...aPrimary, server: 'stopped', gate: 'closed', hasCrashed: true };
const detached: Facts = { ...aStandby, streams: false, rejoins: true, walEnd: 5n };

describe('a primary that answers without a lease', () => {
  const shut: Facts = { ...aStandby, reports: ended, isOtherShut: true, state: { ...aStandby.state, failures: 1 } };

  /** Returns the facts after one look a second. */
  function watch(seconds: number, change: (second: number) => Partial<Facts> = () => ({})): Facts {
    let [evidence, facts] = [noEvidence, shut];
    for (let second = 0; second <= seconds; second++) {
      facts = { ...shut, ...change(second) };
      const times = { elapsedMs: 1000, lookMs: 10, leaseMs: 3000 };
      evidence = updateEvidence(evidence, { facts, ownEnd: facts.walEnd ?? 100n, message: undefined, ...times });
    }
    return { ...facts, ...concludeFromEvidence(evidence, 3000) };
  }

  it('is replaced after ten seconds', () => {
    expect([watch(9), watch(10)].map(findSituation)).toEqual(['standby', 'promotion']);
  });

  it.each<[string, (second: number) => Partial<Facts>]>([
    ['it had a lease in between', (second) => ({ isOtherShut: second !== 5 })],
    ['its WAL still arrives', (second) => ({ walEnd: BigInt(second) })],
    ['the storage of the standby hung too', (second) => (second < 5 ? { storage: hungStorage } : {})],
  ])('gets more time if %s', (_, change) => expect(findSituation(watch(12, change))).toBe('standby'));

  it('can be replaced by an administrator, within the loss limits', () => {
    const refuse = (facts: Facts) => findFailoverObstacle(facts, { received: 90n, acceptLoss: false });
    expect(refuse(watch(5))).toContain('switchover');
    expect(refuse(watch(10))).toBeUndefined();
    expect(refuse(watch(10, () => ({ walEnd: 90n })))).toContain('--accept-loss');
  });

  it.each([
    ['whose lease has ended', {}, true],
    ['that renews at this site’s voter alone', { reports: { ...ended, own: aStandby.reports?.own } }, false],
    ['of a new pair', { reports: allSay({ epoch: 0, holder: undefined, waitMs: 0 }) }, false],
    ['of another system', { systemId: '8' }, false],
    ['without witnesses', { reports: undefined }, false],
  ] satisfies Rows<boolean>)('is one %s', (_, change, is) =>
    expect(hasOtherPrimaryNoLease({ ...shut, ...change })).toBe(is),
  );
});

it.each([
  ['gives up its lease', {}, ['close gate']],
  ['is killed without witnesses', { reports: undefined }, ['close gate', 'kill server']],
  ['stays if no site would take over', { reports: undefined, site: 'second' }, []],
  ['stays without a standby', { other: silent }, ['renew lease']],
  ['stays during a pause', { isPaused: true }, ['renew lease']],
  ['stays before the limit', { storage: { ...hungStorage, seconds: 29 } }, ['renew lease']],
  ['stays without a limit', { storage: { ...hungStorage, limitSeconds: 0 } }, ['renew lease']],
  ['stays while other writes complete', { storage: { ...hungStorage, state: 'slow' } }, ['renew lease']],
] satisfies Rows<string[]>)('a primary whose storage hangs %s', (_, change, expected) => {
  expect(steps({ ...aPrimary, storage: hungStorage, ...change })).toEqual(expected);
});

it('a frozen primary without witnesses is closed once it has a successor', () => {
  const frozen: Facts = { ...aPrimary, reports: undefined, server: 'hung' };
  expect([steps(frozen), steps({ ...frozen, other: aStandby.other })]).toEqual([[], ['close gate', 'end sessions']]);
});

it.each([
  ['a crashed primary', {}, 'restart'],
  ['one that was stopped', { hasCrashed: false }, undefined],
  ['one that is paused', { isPaused: true }, undefined],
  ['one that reaches no voter', { reports: allSay(undefined), other: silent }, undefined],
  ['one whose restart is turned off', { staysStopped: true }, undefined],
  ['one with an interrupted rewind', { isRewindInterrupted: true }, undefined],
  ['one whose standby may be promoted without a vote', { reports: undefined }, undefined],
  ['one whose standby waits for an administrator', { reports: undefined, site: 'second' }, 'restart'],
  ['a crashed standby', { startsAs: 'standby', reports: undefined, other: silent }, 'restart'],
  ['a former primary', replaced, undefined],
  ['a former primary with failover.rejoin', { ...replaced, rejoins: true }, 'rejoin'],
  ['one whose disk is not mounted', { ...replaced, rejoins: true, startsAs: 'nothing' }, undefined],
  ['one beside a rogue', { other: aStandby.other, rejoins: true, hasCrashed: false }, undefined],
  ['a standby that does not stream', detached, 'rejoin'],
  ['a standby that was stopped', { ...detached, server: 'stopped', hasCrashed: false }, undefined],
  ['one that a rejoin has stopped', { ...detached, server: 'stopped', isRejoinUnfinished: true }, 'rejoin'],
] satisfies Rows<Repair | undefined>)('the repair of %s', (_, change, repair) => {
  expect(findRepair({ ...crashed, ...change })).toBe(repair);
});

it.each([
  ['was promoted', { timeline: 2, ancestors: [{ timeline: 1, until: 50n }] }, 'same', true],
  ['has all WAL', { end: 200n }, 'same', true],
  ['was set back', {}, 'same', false],
  ['was set back, and has written more since', { end: 200n }, 'other', false],
  ['is of another system', { systemId: '8' }, 'same', false],
] as const)('a rejoin without an administrator, if the primary %s', (_, change, bytes, isAllowed) => {
  const local = { systemId: '7', timeline: 1, ancestors: [], end: 100n };
  const other = { answers: { ...local, end: 60n, ...change }, inRecovery: false };
  expect(mayRejoinUnattended(judgeDivergence({ local, other }, bytes, false))).toBe(isAllowed);
});

describe('the seconds of the repairs', () => {
  function listSeconds(look: (second: number) => Facts): readonly number[] {
    let pace: ReturnType<typeof paceRepair> = {};
    return Array.from({ length: 200 }, (_, second) => second).filter((second) => {
      pace = paceRepair(pace, look(second), second * 1000);
      return pace.due !== undefined;
    });
  }

  it('double for a server that does not start', () => expect(listSeconds(() => crashed)).toEqual([0, 15, 45, 105]));
  it('leave a second crash to the takeover', () => {
    expect(listSeconds((second) => ([0, 8, 150].includes(second) ? crashed : aPrimary))).toEqual([0, 150]);
  });
  it('spare a standby that advances', () => {
    expect(listSeconds((second) => ({ ...detached, walEnd: BigInt(Math.min(second, 160)) }))).toEqual([190]);
  });
});

it('every timing allows a round trip of 200 ms', () => {
  for (const interval of [1, 2, 5, 60])
    for (const failures of [1, 2, 10])
      expect(
        Math.min(...Object.values(calculateLongestRoundTrips({ failover: { interval, failures } }))),
      ).toBeGreaterThan(200);
});

describe('a primary that a switchover has stopped', () => {
  const stopped: Facts = { ...aPrimary, server: 'stopped', gate: 'closed', isHandingOver: true };

  it.each([
    ['starts soon if the other site is lost', { other: silent }, 5000],
    ['leaves a living switchover its time', {}, 50_000],
  ] satisfies Rows<number>)('%s', (_, change, ms) => {
    const first = paceRepair({}, { ...stopped, ...change }, 0);
    expect([ms - 1, ms].map((now) => paceRepair(first, { ...stopped, ...change }, now).due)).toEqual([
      undefined,
      'restart',
    ]);
  });

  it.each<[string, Partial<Facts>]>([
    ['the other site has got its epoch', { ...replaced, other: silent }],
    ['no witness could rule a promotion out', { reports: undefined }],
    ['the pair is paused', { isPaused: true }],
  ])('stays stopped if %s', (_, change) => expect(findRepair({ ...stopped, ...change })).toBeUndefined());
});
