// A test of a suite, and how a list of them is played and counted.
import { findUnplayed } from './commands.ts';
import { countVerdicts, type Counts, type Verdict } from './counts.ts';
import type { Entry } from './entry.ts';
import { recordResult } from './ledger.ts';
import type { Options } from './options.ts';
import { Skip } from './skip.ts';

/** `World` is what the test is played on: servers, a region on a testbed, a pair of sites. */
export type Case<World> = Entry &
  Readonly<{
    /** Returns the problems, each in a line, or throws one. */
    play: (world: World, options: Options) => Promise<readonly string[]> | Promise<void>;
  }>;

export type Say = (line: string) => void;

export const say: Say = (line) => void process.stdout.write(`${line}\n`);

const marks = { passed: 'ok  ', failed: 'FAIL', skipped: 'SKIP' } as const;

/** Plays a test, and prints and records its result. */
export async function playCase<World>(one: Case<World>, world: World, options: Options): Promise<Verdict> {
  const start = performance.now();
  const { verdict, lines } = await judge(one, world, options).catch(judgeError);
  const seconds = Math.round((performance.now() - start) / 100) / 10;
  say(`${marks[verdict]} ${one.name} (${seconds.toFixed(1)} s)`);
  for (const line of lines) say(line.replaceAll(/^/gm, '     '));
  const reason = verdict === 'skipped' ? lines.join('; ') : undefined;
  if (options.instalment) recordResult(options.instalment.ledger, { name: one.name, verdict, seconds, reason });
  return verdict;
}

/** `lines`: the problems, or the reason for skipping. */
type Judgement = Readonly<{ verdict: Verdict; lines: readonly string[] }>;

async function judge<World>(one: Case<World>, world: World, options: Options): Promise<Judgement> {
  const lines: string[] = [];
  const unplayed = await findUnplayed(one.covers ?? [], async () => {
    lines.push(...((await one.play(world, options)) ?? []));
  });
  lines.push(...unplayed.map((command) => `the test covers cfha ${command}, but has not run it with exit code 0`));
  return { verdict: lines.length === 0 ? 'passed' : 'failed', lines };
}

function judgeError(error: unknown): Judgement {
  if (error instanceof Skip) return { verdict: 'skipped', lines: [error.message] };
  return { verdict: 'failed', lines: [error instanceof Error ? (error.stack ?? error.message) : String(error)] };
}

/** Returns true if the minutes of `scripts/test --minutes N` are over. */
export const isOutOfTime = ({ instalment }: Options): boolean => Date.now() > (instalment?.untilMs ?? Infinity);

/**
 * Calls `play` for all, `options.jobs` at a time, in their order. When the time is over, only a started chain
 * continues. The first case is played in any case, because its stage has been built for it.
 */
export async function playAll<C extends Entry>(
  cases: readonly C[],
  options: Options & Readonly<{ jobs: number }>,
  play: (one: C, index: number) => Promise<Verdict>,
): Promise<Counts> {
  const verdicts: Verdict[] = [];
  const startedChains = new Set<string | undefined>();
  await inLanes([...cases.entries()], options.jobs, async ([index, one]) => {
    if (index > 0 && isOutOfTime(options) && !startedChains.has(one.chain)) return;
    if (one.chain !== undefined) startedChains.add(one.chain);
    verdicts.push(await play(one, index));
  });
  return countVerdicts(verdicts);
}

/** Calls `work` for all items, `lanes` at a time, in their order. */
export async function inLanes<T>(items: readonly T[], lanes: number, work: (item: T) => Promise<void>): Promise<void> {
  const waiting = items.values();
  const lane = async (): Promise<void> => {
    for (const item of waiting) await work(item);
  };
  await Promise.all(Array.from({ length: lanes }, lane));
}

/** Plays tests in one world, one after the other. */
export function playIn<World>(world: World, cases: readonly Case<World>[], options: Options): Promise<Counts> {
  return playAll(cases, { ...options, jobs: 1 }, (one) => playCase(one, world, options));
}

/** Plays tests that need no stage. */
export function playHere(cases: readonly Case<undefined>[], options: Options): Promise<Counts> {
  return playIn(undefined, cases, options);
}
