// The part `simulation` of scripts/test: the agent's rules hold, and rules that are known to lose are seen to lose.
import type { Variant } from '../../harness/simulation/agent/rules.ts';
import { rules } from '../../harness/simulation/invariants.ts';
import { scheduleOf, type Wanted } from '../../harness/simulation/schedule.ts';
import { simulate } from '../../harness/simulation/simulate.ts';
import { runAll } from '../../harness/simulation/threads.ts';
import { playHere, say, type Case } from '../../harness/suite/case.ts';
import { runSuite } from '../../harness/suite/suite.ts';

const blockSize = 1000;

/** Returns a test for each block of schedules. */
function holds(schedules: number, wanted: Wanted, condition = ''): readonly Case<undefined>[] {
  return Array.from({ length: schedules / blockSize }, (_, n) => n * blockSize + 1).map((from) => ({
    name: `the agent’s rules hold in the schedules ${from} to ${from + blockSize - 1}${condition}`,
    level: from === 1 ? 'default' : 'sampled',
    play: () => findViolations(from, wanted),
  }));
}

async function findViolations(from: number, wanted: Wanted): Promise<readonly string[]> {
  const { found } = await runAll({ from, schedules: blockSize, jobs: 2, variant: 'ours', wanted });
  return found.map(({ seed, rule, text }) => `seed ${seed}: ${rule}: ${text}`);
}

const within = 10_000;
const losses: readonly string[] = [rules.lost, rules.diverged, rules.timeline, rules.twoPrimaries];

/** `but`: rules that differ in one thing only, and must hold in the same schedule: then that thing made the difference. */
type Held = { readonly but?: Variant; readonly rules?: readonly string[] };

function loses(
  variant: Variant,
  wanted: Wanted,
  { but, rules: found = losses }: Held = {},
): Promise<readonly string[]> {
  for (let seed = 1; seed <= within; seed++) {
    const { violation } = simulate(scheduleOf(seed, wanted), { variant });
    if (violation === undefined || !found.includes(violation.rule)) continue;
    if (but !== undefined && simulate(scheduleOf(seed, wanted), { variant: but }).violation !== undefined) continue;
    say(`     seed ${seed}: ${violation.rule}: ${violation.text}`);
    return Promise.resolve([]);
  }
  return Promise.resolve([`${within} schedules, and no loss was found`]);
}

/** One seed is one schedule, whatever ran before. */
function repeats(): Promise<readonly string[]> {
  const told = (): string => simulate(scheduleOf(7), { told: true }).story.join('\n');
  const first = told();
  simulate(scheduleOf(8));
  return Promise.resolve(told() === first ? [] : ['seed 7 told two stories']);
}

const cases: readonly Omit<Case<undefined>, 'level'>[] = [
  { name: 'a seed tells the same story again', play: repeats },
  { name: 'going alone without proof loses commits', play: () => loses('pgsql-alone', { mode: 'sync' }) },
  {
    name: 'a record before the standby has caught up loses commits',
    play: () => loses('names-first', { mode: 'sync' }),
  },
  {
    name: 'an election that takes a replay position for final loses commits',
    play: () => loses('replay-is-final', { mode: 'quorum' }, { but: 'ours', rules: [rules.lost] }),
  },
  {
    name: 'fixed timeouts abort recoveries that advance',
    play: () => loses('fixed-timeouts', {}, { but: 'ours', rules: [rules.aborted] }),
  },
  {
    name: 'a server that runs is taken for the primary loses commits',
    play: () => loses('running-is-primary', {}, { but: 'ours', rules: [rules.lost] }),
  },
  {
    name: 'an election by position alone takes a wrong history, where one that knows it does not',
    play: () => loses('lsn-only', { mode: 'async' }, { but: 'pgsql-alone' }),
  },
  {
    name: 'a subscriber that gets commits at once has what the next primary lacks',
    play: () => loses('sends-at-once', { subscriber: true }, { but: 'ours', rules: [rules.ahead] }),
  },
  {
    name: 'a slot that a former primary keeps leaves the next failover without one',
    play: () => loses('keeps-namesakes', { subscriber: true }, { but: 'ours', rules: [rules.stuck] }),
  },
  {
    name: 'a wait for every standby stops a subscriber beside one that is fenced',
    play: () => loses('waits-for-all', { subscriber: true }, { but: 'ours', rules: [rules.waits] }),
  },
];

await runSuite({
  cases: [
    ...holds(20_000, {}),
    ...holds(2000, { mode: 'any2' }, ' with ANY 2'),
    ...holds(1000, { givenUp: true }, ' with a timeline that is given up'),
    ...cases.map((one) => ({ ...one, level: 'sampled' as const })),
  ],
  labels: ['data-safety'],
  sampleSize: 2,
  play: playHere,
});
