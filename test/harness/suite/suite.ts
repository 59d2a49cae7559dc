// Runs a suite: a list of tests and the stage on which they are played. scripts/test reads the last line.
import { isOutOfTime, say } from './case.ts';
import { countsLine, type Counts } from './counts.ts';
import { chooseCases, type Entry, type Label } from './entry.ts';
import { readOptions, usage, type Options } from './options.ts';

export type Suite<C extends Entry> = Readonly<{
  cases: readonly C[] | ((options: Options) => readonly C[]);
  /** The labels of all its tests. */
  labels?: readonly Label[];
  /** Plays the chosen tests. Returns undefined if another process has printed their counts. */
  play: (cases: readonly C[], options: Options) => Promise<Counts | undefined>;
  /** Returns the text that is printed before the counts. */
  summary?: () => string;
  /** Options that only this suite has: name and explanation. */
  flags?: Readonly<Record<string, string>>;
  /** The time within which the process must exit after the last test; one minute by default. */
  exitLimitMs?: number;
}>;

/** Reads the command line, plays, prints the counts and sets the exit code. */
export async function runSuite<C extends Entry>(suite: Suite<C>, argv = process.argv.slice(2)): Promise<void> {
  try {
    const options = readOptions(argv, Object.keys(suite.flags ?? {}));
    if (options.help) return say(helpText(suite.flags));
    await playChosen(suite, options);
  } catch (error) {
    process.stderr.write(`${error instanceof Error ? error.message : String(error)}\n`);
    process.exitCode = 2;
  } finally {
    limitTimeToExit(suite.exitLimitMs);
  }
}

async function playChosen<C extends Entry>(suite: Suite<C>, options: Options): Promise<void> {
  const chosen = chooseCases(listCases(suite, options), options);
  if (options.list) return say(formatList(chosen, options));
  if (chosen.length === 0) throw new Error('no test has such a name, label or level; --list prints them');
  const counts = await suite.play(chosen, options);
  if (counts !== undefined) conclude(failUnplayed(counts, chosen, options), suite.summary);
}

function listCases<C extends Entry>({ cases, labels = [] }: Suite<C>, options: Options): readonly C[] {
  const all = typeof cases === 'function' ? cases(options) : cases;
  return all.map((one) => ({ ...one, labels: [...labels, ...(one.labels ?? [])] }));
}

function formatList(cases: readonly Entry[], { json }: Options): string {
  if (json) return JSON.stringify(cases, ['name', 'level', 'labels', 'covers']);
  return cases.map(({ name, level, labels = [] }) => `${name} [${[level, ...labels].join(', ')}]`).join('\n');
}

/** A stage that leaves out a chosen test must not make the suite pass. */
function failUnplayed(counts: Counts, chosen: readonly Entry[], options: Options): Counts {
  const unplayed = chosen.length - counts.passed - counts.failed - counts.skipped;
  if (unplayed <= 0 || isOutOfTime(options)) return counts;
  say(`FAIL ${unplayed} of the chosen tests were not played`);
  return { ...counts, failed: counts.failed + unplayed };
}

/**
 * Fails a suite that has played its tests, but cannot exit. Without this limit, a forgotten child process would block
 * the whole run.
 */
function limitTimeToExit(limitMs = 60_000): void {
  setTimeout(failForLeftovers, limitMs).unref();
}

function failForLeftovers(): void {
  const leftovers = process.getActiveResourcesInfo().join(', ');
  process.stderr.write(
    `the suite has ended, but a test left resources open: ${leftovers}. Close them in a finally block\n`,
  );
  process.exit(1);
}

function conclude(counts: Counts, summary?: () => string): void {
  if (summary) say(`\n${summary()}\n`);
  say(countsLine(counts));
  process.exitCode = counts.failed > 0 ? 1 : 0;
}

function helpText(flags: Readonly<Record<string, string>> = {}): string {
  return [usage, ...Object.entries(flags).map(([name, meaning]) => `  --${name.padEnd(15)}${meaning}`)].join('\n');
}
