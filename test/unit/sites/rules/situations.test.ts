import { describe, expect, it } from '@jest/globals';
import * as fc from 'fast-check';
import { calculateQueryTimeoutMs } from '../../../../sites/lease/timing.ts';
import type { Facts } from '../../../../sites/rules/facts.ts';
import { isFailureCountDue, calculateNextLookMs } from '../../../../sites/rules/look-schedule.ts';
import { findSituation, type Situation } from '../../../../sites/rules/classification.ts';
import { decideSiteSteps, rulesBySituation } from '../../../../sites/rules/situations.ts';
import { calculateLeaseMs, calculateHolderLeaseMs } from '../../../../sites/lease/majority.ts';
import type { VoterReports } from '../../../../sites/lease/voter.ts';
import {
  aPrimary,
  aPromotedNode,
  aStandby,
  aStandbyNode,
  allSay,
  hungStorage,
  refusing,
  silent,
} from '../pretend-sites.ts';

const free = { epoch: 1, holder: 'first', renewed: true, waitMs: 0 } as const;
const taken = { epoch: 2, holder: 'second', renewed: false, waitMs: 0 } as const;
const down: Facts = {
  ...aStandby,
  other: silent,
  streams: false,
  state: { ...aStandby.state, failures: 1 },
  reports: allSay(free),
};
const steps = (facts: Facts) => decideSiteSteps(facts).steps.map((step) => step.do);

const promoted: Facts['other'] = { answers: true, inRecovery: false, timeline: 2, systemId: '7', position: 100n };

/** One example of each situation, and what is done. */
const examples: Readonly<Record<Situation, readonly [Facts, readonly string[]]>> = {
  'no gate': [{ ...aPrimary, gate: 'absent' }, ['make gate']],
  stopped: [{ ...aPrimary, server: 'stopped' }, ['close gate', 'end sessions']],
  'refused check': [{ ...down, reports: undefined, other: refusing }, ['save state']],
  'unknown role there': [{ ...aPrimary, reports: undefined, gate: 'closed', other: refusing }, []],
  'loss above the limit': [{ ...down, loss: { ...down.loss, ms: undefined } }, ['save state']],
  'hung server': [{ ...aPrimary, server: 'hung' }, []],
  'hung storage': [{ ...aPrimary, storage: hungStorage }, ['close gate']],
  'standby with hung storage': [{ ...down, storage: hungStorage }, ['save state']],
  paused: [{ ...down, isPaused: true }, ['save state']],
  'later timeline there': [
    { ...aPrimary, reports: undefined, other: promoted },
    ['close gate', 'end sessions', 'stop server'],
  ],
  'later epoch there': [
    { ...aPrimary, other: promoted, reports: allSay({ epoch: 2, holder: 'second', waitMs: 900 }) },
    ['close gate', 'end sessions', 'stop server', 'start at boot'],
  ],
  'first epoch': [
    {
      ...aPrimary,
      state: { ...aPrimary.state, epoch: 0, requested: 0 },
      reports: allSay({ epoch: 0, holder: undefined, waitMs: 0 }),
    },
    ['save state', 'acquire lease', 'save state', 'renew lease'],
  ],
  'epoch granted': [{ ...aPrimary, state: { ...aPrimary.state, epoch: 0 } }, ['save state', 'renew lease']],
  primary: [aPrimary, ['renew lease']],
  'primary without witnesses': [{ ...aPrimary, reports: undefined, gate: 'closed' }, ['open gate']],
  'promotion interrupted': [
    { ...down, state: { ...down.state, requested: 2 }, reports: allSay({ epoch: 2, holder: 'second', waitMs: 0 }) },
    ['save state', 'promote', 'save state', 'renew lease'],
  ],
  standby: [{ ...aStandby, state: { ...aStandby.state, failures: 1 } }, ['save state']],
  'two standbys': [{ ...aStandby, other: aPrimary.other }, []],
  'failed check': [{ ...down, state: { ...down.state, failures: 0 } }, ['save state']],
  'limit without witnesses': [{ ...down, reports: undefined }, ['save state', 'promote', 'save state', 'open gate']],
  'waiting for confirmation': [{ ...down, reports: undefined, needsConfirmation: true }, []],
  'not eligible': [{ ...down, state: { ...down.state, followed: 0 } }, []],
  'waiting for a majority': [{ ...down, reports: allSay({ ...free, waitMs: 5000 }) }, ['save state']],
  promotion: [down, ['save state', 'acquire lease', 'save state', 'promote', 'save state', 'renew lease']],
  'not promoted by Pacemaker': [{ ...aStandbyNode('first', 'leading'), server: 'primary' }, []],
  'epoch of the region': [aPromotedNode, ['save state', 'renew lease']],
  'unused epoch of the region': [
    { ...aPromotedNode, reports: allSay({ ...free, renewed: false }) },
    ['save state', 'acquire lease', 'save state', 'renew lease'],
  ],
  'standby within the region': [{ ...aStandbyNode('first', 'leading'), gate: 'open' }, ['close gate', 'end sessions']],
  'region needs the ticket': [aStandbyNode('first', 'waiting'), ['grant ticket']],
  'region must rejoin': [aStandbyNode('second', 'waiting'), []],
  'takeover of the region': [{ ...aStandbyNode('second', 'following'), reports: allSay({ ...taken, waitMs: 1 }) }, []],
  'takeover interrupted': [{ ...aStandbyNode('second', 'following'), reports: allSay(taken) }, ['promote']],
  'takeover suspended': [
    { ...down, region: { node: 'db4', role: 'following', isPromoted: false, switchingNode: 'db5' } },
    [],
  ],
  'blocked by the other region': [{ ...aPrimary, isOtherRegion: true, gate: 'closed', reports: allSay(taken) }, []],
};

describe('each situation', () => {
  it.each(Object.entries(examples))('%s', (situation, [facts, expected]) => {
    expect(findSituation(facts)).toBe(situation);
    expect(steps(facts)).toEqual(expected);
    expect(decideSiteSteps(facts).log.filter(([, text]) => !text)).toEqual([]);
  });
  it('has a rule', () => expect(Object.keys(rulesBySituation).toSorted()).toEqual(Object.keys(examples).toSorted()));
});

describe('the words of the reference', () => {
  it.each([
    [
      examples['failed check'][0],
      ['db1 is down: connect ETIMEDOUT', 'Current failure count 1 less than threshold 2, waiting'],
    ],
    [down, ['db1 is down: connect ETIMEDOUT', '2 failures reached, promoting myself to primary']],
    [aPrimary, ["I'm already the primary, nothing to do."]],
    [aStandby, ['Primary db1 is up, nothing to do.']],
    [examples.standby[0], ['Resetting failure count to 0']],
  ])('%#', (facts, words) => expect(decideSiteSteps(facts).log.map(([, text]) => text)).toEqual(words));
});

it.each([
  [silent, 'db2 is down, and'],
  [aStandby.other, 'db2 is not the standby of this site, and'],
])('a primary that waits for confirmation logs the state of the other site', (other, text) => {
  const { log } = rulesBySituation['waiting for confirmation']({ ...aPrimary, other });
  expect(log.join()).toContain(text);
});

describe('nothing is promoted', () => {
  const promotes = (facts: Facts) => steps(facts).includes('promote');
  it('on the first site', () => expect(promotes({ ...down, site: 'first' })).toBe(false));
  it('with fewer witnesses than it takes: all of three, or two if none may lie', () => {
    const reports = { own: free, other: undefined, witnesses: [free, free, undefined] } as const;
    const asked = (lying: 0 | 1, witnesses: VoterReports['witnesses'] = reports.witnesses) =>
      promotes({ ...down, reports: { ...reports, witnesses, lying } });
    expect([asked(1), asked(0), asked(0, [free, undefined, undefined]), asked(1, [free, free, free])]).toEqual([
      false,
      true,
      false,
      true,
    ]);
  });
  it('while its own voter has lent to the other for longer', () =>
    expect(promotes({ ...down, reports: { ...allSay(free), own: { ...free, waitMs: 2000 } } })).toBe(false));
  it('before the rest of a loan has been waited for', () => {
    const { steps: all } = decideSiteSteps({ ...down, reports: { ...allSay(free), own: { ...free, waitMs: 400 } } });
    expect(all[0]).toEqual({ do: 'wait', ms: 440 });
    expect(all.map((step) => step.do)).toEqual(['wait', ...examples.promotion[1]]);
  });
  it('if its own voter does not answer', () =>
    expect(promotes({ ...down, reports: { ...allSay(free), own: undefined } })).toBe(false));
  it('if it has not followed the last epoch', () =>
    expect(promotes({ ...down, reports: allSay({ epoch: 3, holder: 'first', waitMs: 0 }) })).toBe(false));
});

describe('the gate', () => {
  const view = fc.option(
    fc.record({
      epoch: fc.nat(4),
      holder: fc.constantFrom('first', 'second', undefined),
      renewed: fc.boolean(),
      waitMs: fc.nat(3000),
    }),
    { nil: undefined },
  );
  const facts: fc.Arbitrary<Facts> = fc
    .record({
      site: fc.constantFrom('first', 'second'),
      server: fc.constantFrom('stopped', 'starting', 'standby', 'primary', 'hung'),
      reports: fc.option(
        fc.record({
          own: view,
          other: view,
          witnesses: fc.array(view, { minLength: 3, maxLength: 3 }),
          lying: fc.constantFrom(0, 1),
        }),
        { nil: undefined },
      ),
      gate: fc.constantFrom('open', 'closed', 'absent'),
      other: fc.constantFrom(aStandby.other, aPrimary.other, silent),
      state: fc.record({ epoch: fc.nat(4), requested: fc.nat(4), followed: fc.nat(4), failures: fc.nat(4) }),
    })
    .map((some) => ({ ...aStandby, ...some }));
  it('is never opened for good with witnesses, nor without a server that is, or is made, the primary', async () => {
    await fc.assert(
      fc.property(facts, (some) => {
        const done = steps(some);
        if (some.reports !== undefined && done.includes('open gate')) return false;
        const opens = done.includes('open gate') || done.includes('renew lease');
        return !opens || some.server === 'primary' || done.includes('promote');
      }),
    );
  });
});

it('a primary renews the epoch that it has requested and was granted, whatever it had before', () => {
  const own = allSay({ epoch: 7, holder: 'first', waitMs: 0 });
  const primary: Facts = { ...aPrimary, state: { epoch: 6, requested: 7, followed: 5, failures: 0 }, reports: own };
  expect(findSituation(primary)).toBe('epoch granted');
  expect(findSituation({ ...primary, reports: { ...own, own: undefined } })).toBe('primary');
  expect(findSituation({ ...primary, state: { ...primary.state, requested: 6 } })).toBe('primary');
});

describe('the next look', () => {
  const slow = { interval: 60, failures: 2 };
  const usable = calculateHolderLeaseMs(calculateLeaseMs(slow));
  const after = (facts: Facts) => ({ facts, steps: decideSiteSteps(facts).steps });
  const promoting = after({
    ...aStandby,
    other: silent,
    state: { ...aStandby.state, failures: 1 },
    reports: allSay({ epoch: 1, holder: 'first', waitMs: 0 }),
  });
  const pause = (last: ReturnType<typeof after> | undefined, failover = slow, hasWitnesses = true) =>
    calculateNextLookMs(failover, last, { beganMs: 5000, countedMs: 5000, hasWitnesses }) - 5000;
  it.each([
    ['of a primary', after(aPrimary)],
    ['of one that did not answer', after({ ...aPrimary, server: 'hung' })],
    ['of one that recovers', after({ ...aPrimary, server: 'starting' })],
    ['of one that is restarted', after({ ...aPrimary, server: 'stopped' })],
    ['of who has just been promoted', promoting],
    ['of who could not look, and may be one', undefined],
  ])('%s comes before its loan has ended, twice', (_, last) => expect(pause(last)).toBeLessThan(usable / 2));
  it('is every interval for the others', () => {
    expect(promoting.steps.some((step) => step.do === 'promote')).toBe(true);
    expect(pause(after(aStandby))).toBe(60_000);
    expect(pause(after(aPrimary), slow, false)).toBe(60_000);
    expect(pause(after(aPrimary), { interval: 1, failures: 2 })).toBe(500);
  });
  it('of a primary whose standby does not answer still comes in time, whatever the file allows', async () => {
    const whole = fc.integer({ min: 1, max: 3600 });
    await fc.assert(
      fc.property(whole, fc.integer({ min: 1, max: 100 }), (interval, failures) => {
        const lease = calculateLeaseMs({ interval, failures });
        const asked = Math.min(1000, lease / 6); // of the voters, once more
        const cycle = Math.max(
          calculateQueryTimeoutMs({ failover: { interval, failures } }),
          pause(undefined, { interval, failures }),
        );
        return cycle + asked < calculateHolderLeaseMs(lease);
      }),
    );
  });
});

describe('a standby that is woken', () => {
  const failing: Facts = { ...down, state: { ...down.state, failures: 0 } };
  it('counts no failure ahead of time, and is not promoted by it', () => {
    for (const facts of [failing, down, { ...down, reports: undefined }, { ...down, reports: allSay(undefined) }])
      expect(decideSiteSteps(facts, false).steps).toEqual([]);
    expect(decideSiteSteps({ ...aStandby, gate: 'open' }, false).steps).not.toEqual([]);
  });
  it('looks again when its interval has passed, counted from the last one', () => {
    const slow = { interval: 60, failures: 2 };
    const looks = { beganMs: 80_000, countedMs: 70_000, hasWitnesses: true };
    expect(isFailureCountDue(slow, looks)).toBe(false);
    expect(calculateNextLookMs(slow, { facts: failing, steps: [] }, looks)).toBe(130_000);
    expect(isFailureCountDue(slow, { beganMs: 130_000, countedMs: 70_000 })).toBe(true);
    expect(isFailureCountDue(slow, { beganMs: 5000, countedMs: -Infinity })).toBe(true);
    // The site could not look for a long time: it does not try again without a pause.
    for (const hasWitnesses of [true, false])
      expect(calculateNextLookMs(slow, undefined, { beganMs: 900_000, countedMs: 0, hasWitnesses })).toBeGreaterThan(
        902_000,
      );
  });
});
