// The stage of suites on a region: a testbed that is opened for them, and removed at their end, after a signal as well.
import { showEvidence } from '../region/evidence.ts';
import { begin, ensureExecutable, openStage, stageOn, type Stage, type State, type Wanted } from '../region/stage.ts';
import { openTestbed, type Testbed } from '../testbed/testbed.ts';
import { isOutOfTime, playAll, playCase, say, type Case } from './case.ts';
import { sum, type Counts } from './counts.ts';
import { stopRecording } from './ledger.ts';
import type { Options } from './options.ts';

/** The testbed and the region that a test needs. */
type Needs = Wanted &
  Readonly<{
    /** The state that is loaded before the test. Left out: the test itself prepares the region. */
    from?: State;
    /** `as it began`: the next test may start in the state in which this one ended. */
    ends?: 'as it began' | 'otherwise';
  }>;

export type RegionCase = Case<Stage> & Needs;

type Play = (cases: readonly RegionCase[], options: Options) => Promise<Counts>;

/**
 * Plays tests one after the other. `common`: the needs of all, which a test may replace; `name`: the testbed's, by
 * default.
 */
export function onTestbed({ name = 'test', ...common }: Needs & { name?: string } = {}): Play {
  return async (cases, options) => {
    const all: Counts[] = [];
    for (const suffix of new Set(cases.map(suffixOf))) {
      if (all.length > 0 && isOutOfTime(options)) break;
      const own = cases.filter((one) => suffixOf(one) === suffix).map((one) => ({ ...common, ...one }));
      const place = { name: (options.name ?? name) + suffix, keep: options.keep && suffix === '' };
      const play = async () => playEach(await openStage(place.name, say, own[0]), own, options);
      all.push(await withTestbed(place, play));
    }
    return sum(all);
  };
}

/** Tests that need other nodes than the rest of their suite are played on a testbed of their own. */
const suffixOf = ({ nodes, suite }: Needs): string => [nodes, suite].map((part) => (part ? `-${part}` : '')).join('');

/** Gives each test a testbed that is not up yet. `name`: the testbed's, by default. */
export function onNewTestbeds(name: string) {
  return (cases: readonly Case<Testbed>[], options: Options): Promise<Counts> =>
    playAll(cases, { ...options, jobs: 1 }, (one) =>
      withTestbed({ name: options.name ?? name, keep: options.keep }, async (testbed) => {
        await testbed.down({ wipe: true });
        return playCase(one, testbed, options);
      }),
    );
}

type Place = Readonly<{ name: string; keep: boolean }>;

/** Removes the testbed at the end unless it is to be kept, after a signal as well. */
export async function withTestbed<T>({ name, keep }: Place, play: (testbed: Testbed) => Promise<T>): Promise<T> {
  const testbed = openTestbed(name);
  const wipe = async (): Promise<void> => {
    if (!keep) await testbed.down({ wipe: true });
  };
  const stop = (): void => {
    stopRecording();
    void wipe().finally(() => process.exit(130));
  };
  for (const signal of ['SIGINT', 'SIGTERM'] as const) process.on(signal, stop);
  try {
    await ensureExecutable();
    return await play(testbed);
  } finally {
    await wipe();
    for (const signal of ['SIGINT', 'SIGTERM'] as const) process.off(signal, stop);
  }
}

/** Loads the state of a test if the one before has left another, or another region. */
function playEach({ testbed }: Stage, cases: readonly RegionCase[], options: Options): Promise<Counts> {
  let present = '';
  return playAll(cases, { ...options, jobs: 1 }, async (one) => {
    say(`-- ${one.name}`);
    const { mode, parameters, failover, from, ends } = one;
    const stage = stageOn(testbed, say, one);
    const wanted = JSON.stringify({ mode, parameters, failover, from });
    const play = async (): Promise<readonly string[]> => {
      if (from !== undefined && present !== wanted)
        await begin(stage, from, { saves: options.keep || cases.length > 1 });
      return (await one.play(stage, options)) ?? [];
    };
    const verdict = await playCase({ ...one, play }, stage, options);
    present = verdict === 'passed' && ends === 'as it began' ? wanted : '';
    if (verdict === 'failed') await showEvidence(stage);
    return verdict;
  });
}
