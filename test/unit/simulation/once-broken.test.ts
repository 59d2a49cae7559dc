// Schedules that once broke a rule: what was found stays found.
import { expect, it } from '@jest/globals';
import { scheduleOf as drawSchedule } from '../../harness/simulation/schedule.ts';
import { simulate } from '../../harness/simulation/simulate.ts';

/** The fetch of unsent WAL would shift the events of these seeds. */
const scheduleOf: typeof drawSchedule = (...given) => ({ ...drawSchedule(...given), fetchesWal: false });

it.each([29_424, 32_296, 33_187, 72_836, 73_246, 294_261])(
  'async, seed %i: a promotion between a cut and its detection is reported to the other half, or does not begin',
  (seed) =>
    expect(
      simulate(scheduleOf(seed, { mode: 'async', subscriber: false, longRecoveries: false })).violation,
    ).toBeUndefined(),
);

it.each([
  ['a node whose record says that it is out is not promoted for the score it still has', 84_638],
  ['of two promotions at the same time one gives up', 20_096],
])('async: %s (seed %i)', (_, seed) =>
  expect(
    simulate(scheduleOf(seed, { mode: 'async', subscriber: false, longRecoveries: false })).violation,
  ).toBeUndefined(),
);

it.each([
  ['sync', 'a promotion that only the data tell of is recorded when they are started', 48_926],
  ['async', 'a promotion does not begin when the quorum is lost that it was ordered with', 839_907],
  ['async', 'nor when the controller that ordered it has left', 929_295],
  ['async', 'what was thought out in a partition that is no more is not ordered', 833_204],
])('%s: %s (seed %i)', (_, __, seed) =>
  expect(simulate(scheduleOf(seed, { subscriber: false, longRecoveries: false })).violation).toBeUndefined(),
);

it.each([
  ['the CIB of a cut-off standby does not replace the CIB that records it as out of date', 1_202_480],
  ['a notify that is killed between rep_mode.conf and the reload is completed', 1_755_845],
  ['a promotion that completes during the demotion of the last node is recorded', 88_009_310],
])('sync: %s (seed %i)', (_, seed) => expect(simulate(scheduleOf(seed, {})).violation).toBeUndefined());

it('sync: a standby that is promoted by hand while Pacemaker promotes it is compared before it follows another primary', () => {
  const faults = [
    { at: 14_350, kind: 'cluster network cut', node: 0, with: 2, ms: 40_400 },
    { at: 14_712, kind: 'fencing fails', ms: 30_943 },
    { at: 33_079, kind: 'agent killed', node: 1, turns: 9 },
    { at: 47_900, kind: 'promoted by hand', node: 1 },
    { at: 48_436, kind: 'power lost at a step', node: 1, turns: 12 },
  ] as const;
  const schedule = { seed: 99_770, jitter: 1_040_583_276, mode: 'sync', nodes: 3, faults } as const;
  expect(simulate(schedule).violation).toBeUndefined();
});

it.each([
  {
    mode: 'sync',
    nodes: 2,
    faults: [
      { at: 19_009, kind: 'cluster network cut', node: 1, with: 2, ms: 16_941 },
      { at: 19_573, kind: 'promoted by hand', node: 0 },
      { at: 22_320, kind: 'power lost at a step', node: 0, turns: 3 },
      { at: 45_059, kind: 'power lost, started by a unit', node: 0, ms: 16_212 },
    ],
    seed: 1245,
    jitter: 9_859_155,
  },
  {
    mode: 'quorum',
    nodes: 3,
    faults: [
      { at: 14_418, kind: 'cluster network cut', node: 0, with: 4, ms: 16_029 },
      { at: 15_563, kind: 'fencing fails', ms: 14_900 },
      { at: 16_625, kind: 'promoted by hand', node: 2 },
      { at: 26_330, kind: 'power lost, started by a unit', node: 2, ms: 8745 },
      { at: 45_292, kind: 'power lost, started by a unit', node: 2, ms: 16_780 },
    ],
    seed: 1526,
    jitter: 12_084_394,
  },
] as const)(
  '$mode: a unit that starts PostgreSQL at boot does not make data follow a primary before they are compared',
  (schedule) => {
    expect(simulate(schedule).violation).toBeUndefined();
  },
);

it.each([
  ['before the first promotion is recorded', 419_820],
  ['in a partition that has missed the first promotion', 714_614],
  ['during its own first promotion', 931_810],
  ['while its promotion waits for quorum', 420_498],
  ['beside a second such standby', 382_125],
  ['just before Pacemaker promotes it', 841_048],
])('a standby that is promoted by hand %s is a rogue (seed %i)', (_, seed) =>
  expect(simulate(scheduleOf(seed, {})).violation).toBeUndefined(),
);

it.each([
  ['has no connection for its agent', 2628],
  ['has storage that hangs', 8036],
])('a subscriber may wait for a fenced standby while the primary %s (seed %i)', (_, seed) =>
  expect(simulate(scheduleOf(seed)).violation).toBeUndefined(),
);

it('a consent to a loss ends when another node becomes the primary (seed 83398)', () =>
  expect(simulate(scheduleOf(83_398)).violation).toBeUndefined());

it.each([116, 127, 144])('a running standby follows no other timeline with the number of its own (seed %i)', (seed) =>
  expect(simulate(scheduleOf(seed, { givenUp: true })).violation).toBeUndefined(),
);

it('a forced promotion of a rogue sees that the marked servers have stopped (seed 264360177)', () =>
  expect(simulate(scheduleOf(264_360_177)).violation).toBeUndefined());

it.each([
  ['a primary that a unit has started during a promotion is a rogue', 295_110_110],
  ['a start that stalls through several memberships is repeated only after the loss of a DC', 295_133_299],
])('%s (seed %i)', (_, seed) => expect(simulate(scheduleOf(seed)).violation).toBeUndefined());

it('sync: a checkpointer that has read a half-written configuration lets no commit pass a recorded standby', () => {
  const faults = [
    { at: 10_283, kind: 'configuration written', node: 'the primary', ms: 15_069 },
    { at: 89_000, kind: 'replication cut', node: 'the primary', how: 'both ways', ms: 5000 },
    { at: 90_000, kind: 'power lost', node: 'the primary', ms: 30_000 },
  ] as const;
  const schedule = { seed: 270_157_622, jitter: 835_704_649, mode: 'sync', nodes: 3, watcher: true, faults } as const;
  expect(simulate({ ...schedule, unguarded: true }).violation).toBeUndefined();
});
