import { describe, expect, it } from '@jest/globals';
import { emptyVoterRecord } from '../../../sites/lease/voter.ts';
import { isMajority } from '../../../sites/lease/majority.ts';
import { play } from './simulated-pair.ts';
import { rules, variants, type Rules } from './simulated-terms.ts';
import { playCommits } from './simulated-commits.ts';
import { playLosses } from './simulated-losses.ts';
import { playUnattended } from './simulated-unattended.ts';

const histories = 60;
const seconds = 120;

describe('no moment with two open gates', () => {
  const ends = Array.from({ length: histories }, (_, seed) => play(seed + 1, seconds));
  it(`in ${histories} histories of ${seconds} s`, () => {
    expect(
      ends.flatMap(({ violation }, n) => (violation === undefined ? [] : [`seed ${n + 1}: ${violation}`])),
    ).toEqual([]);
  });
  it('and a site serves again when the faults are over', () => {
    expect(ends.flatMap(({ served }, n) => (served ? [] : [`seed ${n + 1}`]))).toEqual([]);
  });
  it('also if two commands meet on one site', () => {
    expect(play(8_923_902, seconds)).toMatchObject({ violation: undefined, served: true });
  });

  it('though much has happened', () => {
    const sum = (of: (end: (typeof ends)[number]) => number) => ends.reduce((all, end) => all + of(end), 0);
    expect(sum(({ tally }) => tally.promotions)).toBeGreaterThan(histories / 3);
    expect(sum(({ tally }) => tally.crashes)).toBeGreaterThan(histories / 2);
    expect(sum(({ tally }) => tally.switchovers)).toBeGreaterThan(histories / 10);
    expect(sum(({ tally }) => tally.failovers)).toBeGreaterThan(histories / 20);
    expect(sum(({ tally }) => tally.rejoins)).toBeGreaterThan(histories / 2);
    expect(sum(({ tally }) => tally.rogues)).toBeGreaterThan(histories / 2);
    expect(sum(({ tally }) => tally.lies)).toBeGreaterThan(histories * 10);
    expect(sum(({ tally }) => tally.misled)).toBeGreaterThan(histories / 2);
  });
});

const count = (list: readonly boolean[]): number => list.filter(Boolean).length;

/** Each breaks one rule, and is seen to. */
const broken: Readonly<Record<string, Partial<Rules>>> = {
  'the holder counts on more than was lent': { holderLeaseMs: (ms) => ms * 1.2 },
  'the holder renews with its own voter alone': {
    isRenewalGranted: ({ own, other, witnesses }) => own || other || isMajority(count(witnesses), witnesses.length),
  },
  'an epoch is requested without the own voter': {
    isAcquisitionGranted: ({ witnesses }) => isMajority(count(witnesses), witnesses.length),
  },
  'an epoch is requested with one witness': {
    isAcquisitionGranted: ({ own, witnesses }) => own && count(witnesses) > 0,
  },
  'a restarted voter does not wait for its last lease': {
    started: (record) => ({ record, previous: undefined, leasedUntilMs: 0 }),
  },
  'a voter forgets with a restart': {
    started: () => ({ record: emptyVoterRecord, previous: undefined, leasedUntilMs: 0 }),
  },
};

/** Where the search begins: what is rare is not looked for from the first history on, each time. */
const from: Readonly<Record<string, number>> = {
  'a restarted voter does not wait for its last lease': 190,
  'unsealed-direction': 460,
  'any-epoch': 610,
  'shared-secret': 80,
  'the holder counts on more than was lent': 150,
};

const firstBroken = (name: string, variant: Partial<Rules>): string | undefined => {
  const first = from[name] ?? 1;
  let found: string | undefined;
  for (let seed = first; seed < first + 1000 && found === undefined; seed++)
    found = play(seed, seconds, { ...rules, ...variant }).violation;
  return found;
};

describe('a broken rule is found', () => {
  it.each(Object.entries(broken))('%s', (name, variant) => {
    expect(firstBroken(name, variant)).toContain('both gates are open');
  });
});

const breaks: Readonly<Record<string, string>> = {
  'sql-gives-way': 'stops by itself',
  'unsealed-direction': 'both gates are open',
  'unsealed-number': 'both gates are open',
  'shared-secret': 'both gates are open',
  'majority-begins': 'both gates are open',
  'any-epoch': 'attempts',
};

describe('a lie that a rule keeps out, without the rule', () => {
  const named = Object.entries(variants).filter(([name]) => name !== 'ours');
  it.each(named)('%s', (name, variant) => expect(firstBroken(name, variant.rules)).toContain(breaks[name]));
});

describe('a pair whose clients commit', () => {
  const seeds = Array.from({ length: 100 }, (_, n) => n + 1);

  it('has one site that acknowledges, loses no more than it records, and takes over if the standby was current', () => {
    const ends = seeds.map((seed) => ({ seed, ...playCommits(seed) }));
    expect(ends.filter(({ violation, served }) => violation !== undefined || !served)).toEqual([]);
    const happened = ends.flatMap(({ tally }) => Object.entries(tally).flatMap(([what, n]) => (n > 0 ? what : [])));
    expect(new Set(happened)).toEqual(new Set(['flushes', 'refusals', 'takeovers', 'waits']));
  });

  it.each([
    ['barrier', 'both sites acknowledge'],
    ['loss limit', 'exceeds the limit'],
    ['sign of life', 'replaced while it commits'],
  ] as const)('fails without the %s', (safeguard, violation) => {
    expect(seeds.some((seed) => playCommits(seed, safeguard).violation?.includes(violation) === true)).toBe(true);
  });
});

describe('a pair without an administrator', () => {
  const list = (without?: 'rejoin' | 'extensions') =>
    Array.from({ length: 20 }, (_, seed) => playUnattended(seed + 1, without).violation ?? []).flat();

  it('serves during each fault, and has a standby after it', () => expect(list()).toEqual([]));
  it('needs failover.rejoin', () => expect(list('rejoin')).toContain('no standby after no votes'));
  it('needs the guard’s extensions', () =>
    expect(list('extensions')).toContain('a healthy primary has dropped its clients'));
});

it('the last site serves after its own advice, which cfha never refuses', () => {
  const ends = Array.from({ length: histories }, (_, n) => ({ seed: n + 1, ...playLosses(n + 1) }));
  expect(ends.filter(({ violation, served }) => violation !== undefined || !served)).toEqual([]);
  for (const key of ['strandedRunning', 'strandedStopped', 'rashFailovers', 'hopeless'] as const)
    expect([key, ends.some(({ tally }) => tally[key] > 0)]).toEqual([key, true]);
});

it('one seed is one history', () => {
  expect(play(11, seconds)).toEqual(play(11, seconds));
});
