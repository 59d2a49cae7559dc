// How many tests passed, failed and were skipped, read from the output of a part.

export type Verdict = 'passed' | 'failed' | 'skipped';
export type Counts = Readonly<Record<Verdict, number>>;

const countEach = (count: (verdict: Verdict) => number): Counts => ({
  passed: count('passed'),
  failed: count('failed'),
  skipped: count('skipped'),
});

export const none: Counts = countEach(() => 0);

export function sum(all: readonly Counts[]): Counts {
  return countEach((verdict) => all.reduce((total, counts) => total + counts[verdict], 0));
}

export function countVerdicts(all: readonly Verdict[]): Counts {
  return countEach((verdict) => all.filter((one) => one === verdict).length);
}

export function formatCounts({ passed, failed, skipped }: Counts): string {
  return `${passed} passed, ${failed} failed${skipped > 0 ? `, ${skipped} skipped` : ''}`;
}

/** The line every run ends with. */
export const countsLine = (counts: Counts): string => `Tests: ${formatCounts(counts)}`;

const pattern = /^Tests: (?<passed>\d+) passed, (?<failed>\d+) failed(?:, (?<skipped>\d+) skipped)?$/;

export function isCountsLine(line: string): boolean {
  return pattern.test(line);
}

/** The counts in the last such line of an output. */
export function countsOfOutput(lines: readonly string[]): Counts | undefined {
  const found = pattern.exec(lines.findLast(isCountsLine) ?? '')?.groups;
  return found && countEach((verdict) => Number(found[verdict] ?? 0));
}

/** A part whose counts are missing, empty or better than its exit code has failed. */
export function judged(counts: Counts | undefined, code: number): Counts {
  const { passed, failed, skipped } = counts ?? none;
  const dubious = failed === 0 && (code !== 0 || passed + skipped === 0);
  return { passed, failed: dubious ? 1 : failed, skipped };
}

/** Lines of explanation that are repeated for each test. */
const explained = 5;

/** The tests of a suite that failed or were skipped, each with the first lines of its explanation. */
export function findUnpassed(lines: readonly string[]): readonly string[] {
  return lines.flatMap((line, at) => {
    if (!/^(FAIL|SKIP)\s/.test(line)) return [];
    const after = lines.slice(at + 1, at + 1 + explained);
    const next = after.findIndex((each) => !each.startsWith(' '));
    return [line, ...after.slice(0, next === -1 ? undefined : next)];
  });
}
