import { describe, expect, it } from '@jest/globals';
import * as fc from 'fast-check';
import type { VoterReport } from '../../../../sites/lease/voter.ts';
import {
  removeImplausibleReports,
  isEpochGranted,
  isMajority,
  isAcquisitionGranted,
  isRenewalGranted,
  getDefaultLyingWitnessLimit,
  countWitnessesNeeded,
  calculateNextEpoch,
} from '../../../../sites/lease/majority.ts';
import { allSay } from '../pretend-sites.ts';

const none = { epoch: 0, requested: 0, followed: 0, failures: 0 };
const at = (epoch: number, holder: VoterReport['holder'] = 'first'): VoterReport => ({
  epoch,
  holder,
  renewed: true,
  waitMs: 0,
});

describe('two sets of witnesses', () => {
  it.each([
    [1, 1, 1],
    [3, 3, 2],
    [5, 4, 3],
    [7, 5, 4],
  ])('of %d: %d begin where one may lie, else %d', (of, one, no) => {
    expect([countWitnessesNeeded(of, 1), countWitnessesNeeded(of, 0)]).toEqual([one, no]);
  });
  it('that renew, and acquire, have an honest voter in common, whichever one lies', async () => {
    const votes = fc.record({
      liar: fc.nat(4),
      first: fc.array(fc.boolean(), { minLength: 5, maxLength: 5 }),
      second: fc.array(fc.boolean(), { minLength: 5, maxLength: 5 }),
      size: fc.constantFrom(3, 5),
    });
    await fc.assert(
      fc.property(votes, ({ liar, first, second, size }) => {
        const [goesOn, begins] = [first.slice(0, size), second.slice(0, size)];
        const both =
          isRenewalGranted({ own: true, other: false, witnesses: goesOn }) &&
          isAcquisitionGranted({ own: true, other: false, witnesses: begins }, 1);
        return !both || goesOn.some((yes, n) => yes && begins[n] === true && n !== liar);
      }),
    );
  });
});

describe('the next epoch', () => {
  const reports = (...epochs: readonly number[]) => ({ ...allSay(at(4)), witnesses: epochs.map((epoch) => at(epoch)) });
  it('is the one after all that is known', () =>
    expect(calculateNextEpoch({ reports: reports(4, 6, 5), state: { ...none, requested: 7 } })).toBe(8));
  it.each(['own', 'other'] as const)('follows the %s voter if no witness has its epoch', (voter) =>
    expect(calculateNextEpoch({ reports: { ...reports(4, 4, 4), [voter]: at(9) }, state: none })).toBe(10),
  );
  it('does not follow a witness that invents one', () => {
    for (const invented of [1e12, 2004, Number.MAX_SAFE_INTEGER])
      expect(calculateNextEpoch({ reports: reports(4, invented, 5), state: none })).toBe(6);
  });
  it('is that of a site whose attempts came to nothing', () =>
    expect(calculateNextEpoch({ reports: reports(4, 4, 4), state: { ...none, requested: 3_000_000 } })).toBe(5));
  it('rises by what one witness can claim at most', async () => {
    await fc.assert(
      fc.property(fc.nat(1e6), fc.double({ min: 0, max: 1e12, noNaN: true }), (known, claim) => {
        const epochs = [known, known, Math.floor(claim)];
        return (
          calculateNextEpoch({ reports: { ...reports(...epochs), own: at(known), other: at(known) }, state: none }) <=
          known + 1001
        );
      }),
    );
  });
});

it('a view that cannot be explained counts as none', () => {
  const { witnesses, own } = removeImplausibleReports({ ...allSay(at(4)), witnesses: [at(4), at(1e12), at(4)] }, none);
  expect([own, ...witnesses]).toEqual([at(4), at(4), undefined, at(4)]);
});

it('an epoch is given by all that it takes, and not by a majority and the own voter', () => {
  const state = at(5, 'second');
  const reports = { ...allSay(state), witnesses: [state, state, at(4)] };
  expect(isEpochGranted(reports, 'second', 5)).toBe(false);
  expect(isEpochGranted({ ...reports, lying: 0 }, 'second', 5)).toBe(true);
  expect(isEpochGranted({ ...allSay(state), own: at(4) }, 'second', 5)).toBe(false);
  expect(isEpochGranted(allSay(state), 'second', 5)).toBe(true);
  expect(isMajority(2, 3)).toBe(true);
});

it('where the file states nothing, a witness may be down, and with five another one may lie', () => {
  for (const of of [1, 3, 5, 7])
    expect(countWitnessesNeeded(of, getDefaultLyingWitnessLimit(of))).toBeLessThanOrEqual(Math.max(1, of - 1));
  expect([1, 3, 5, 7].map(getDefaultLyingWitnessLimit)).toEqual([0, 0, 1, 1]);
});
