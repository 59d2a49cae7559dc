// Runs a suite: a list of tests and the stage on which they are played. scripts/test reads the last line.
import { say } from './case.ts';
import { countsLine, type Counts } from './counts.ts';
import { chooseCases, readOptions, usage, type Entry, type Options } from './options.ts';

export type Suite<C extends Entry> = Readonly<{
  cases: readonly C[] | ((options: Options) => readonly C[]);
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
    const chosen = chooseCases(typeof suite.cases === 'function' ? suite.cases(options) : suite.cases, options);
    if (options.list) return chosen.forEach(({ name, core }) => say(`${name}${core ? ' [core]' : ''}`));
    conclude(await suite.play(chosen, options), suite.summary);
  } catch (error) {
    process.stderr.write(`${error instanceof Error ? error.message : String(error)}\n`);
    process.exitCode = 2;
  } finally {
    limitTimeToExit(suite.exitLimitMs);
  }
}

/** Fails a suite that has played its tests, but cannot exit. Without this limit, a forgotten child process would block the whole run. */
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

function conclude(counts: Counts | undefined, summary?: () => string): void {
  if (counts === undefined) return;
  if (summary) say(`\n${summary()}\n`);
  say(countsLine(counts));
  process.exitCode = counts.failed > 0 || counts.passed === 0 ? 1 : 0;
}

function helpText(flags: Readonly<Record<string, string>> = {}): string {
  return [usage, ...Object.entries(flags).map(([name, meaning]) => `  --${name.padEnd(11)}${meaning}`)].join('\n');
}
