// A test of a suite, and how a list of them is played and counted.
import type { Counts } from './counts.ts';
import type { Options } from './options.ts';

/** `World` is what the test is played on: servers, a region on a testbed, a pair of sites. */
export type Case<World> = Readonly<{
  /** A sentence: subject and behaviour. */
  name: string;
  /** Played by default; the others only when the suite is played whole. */
  core: boolean;
  /** Returns the problems, each in a line, or throws one. */
  play: (world: World, options: Options) => Promise<readonly string[]> | Promise<void>;
}>;

export type Say = (line: string) => void;

export const say: Say = (line) => void process.stdout.write(`${line}\n`);

/** Plays a test and prints its result. Returns the problems. */
export async function playCase<World>(one: Case<World>, world: World, options: Options): Promise<readonly string[]> {
  const start = performance.now();
  const play = async (): Promise<readonly string[]> => (await one.play(world, options)) ?? [];
  const problems = await play().catch(problemOf);
  const seconds = ((performance.now() - start) / 1000).toFixed(1);
  say(`${problems.length === 0 ? 'ok  ' : 'FAIL'} ${one.name} (${seconds} s)`);
  for (const problem of problems) say(problem.replaceAll(/^/gm, '     '));
  return problems;
}

function problemOf(error: unknown): readonly string[] {
  return [error instanceof Error ? (error.stack ?? error.message) : String(error)];
}

/** Calls `play` for all, `jobs` at a time, in their order. `play` returns the problems of one. */
export async function playAll<C>(
  cases: readonly C[],
  jobs: number,
  play: (one: C, index: number) => Promise<readonly string[]>,
): Promise<Counts> {
  const waiting = [...cases.entries()];
  const counts = { passed: 0, failed: 0 };
  const lane = async (): Promise<void> => {
    for (let next = waiting.shift(); next !== undefined; next = waiting.shift())
      counts[(await play(next[1], next[0])).length === 0 ? 'passed' : 'failed'] += 1;
  };
  await Promise.all(Array.from({ length: jobs }, lane));
  return counts;
}

/** Plays tests that need no stage. */
export function playHere(cases: readonly Case<undefined>[], options: Options): Promise<Counts> {
  return playAll(cases, 1, (one) => playCase(one, undefined, options));
}
