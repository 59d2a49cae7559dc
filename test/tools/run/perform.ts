// Runs one part and counts its tests. Several parts run at a time, so each line of output gets the name of its part.
import { say } from '../../harness/suite/case.ts';
import {
  countsOfOutput,
  countVerdicts,
  findUnpassed,
  formatCounts,
  isCountsLine,
  judged,
  none,
  type Counts,
} from '../../harness/suite/counts.ts';
import type { Part } from './parts.ts';
import { runNode } from './process.ts';

/** `remarks`: what the end of the run repeats about failed and skipped tests. `share`: as in `Ran`. */
export type Outcome = Readonly<{
  part: Part;
  counts: Counts;
  remarks: readonly string[];
  seconds: number;
  share?: number;
}>;

/** The longest case, the saturation of `watcher`, prints nothing for an hour. */
const silentMinutes = 80;

/** The last lines of a part that has failed outside its tests. */
const shownAgain = 10;

export const formatOutcome = ({ part, counts, seconds }: Outcome): string =>
  `${part.name}: ${formatCounts(counts)}, ${seconds.toFixed(1)} s`;

/** Runs a part with further options. */
export async function perform(part: Part, options: readonly string[]): Promise<Outcome> {
  if (part.kind === 'suite' && !part.computes && process.getuid?.() !== 0)
    return { part, counts: { ...none, skipped: 1 }, remarks: ['SKIP needs root: sudo scripts/test'], seconds: 0 };
  say(`== ${part.name}: ${part.title}`);
  const start = performance.now();
  const testbed = part.testbed === undefined || part.testbed === 'own' ? [] : ['--name', part.testbed, '--keep'];
  const outcome = await runAndCount(part, [...part.args, ...testbed, ...options]);
  const result = { part, ...outcome, seconds: (performance.now() - start) / 1000 };
  say(`   ${formatOutcome(result)}`);
  return result;
}

async function runAndCount(
  { name, kind, computes }: Part,
  args: readonly string[],
): Promise<Pick<Outcome, 'counts' | 'remarks' | 'share'>> {
  const onLine = (line: string): void => {
    if (!isCountsLine(line)) say(`  ${name.padEnd(12)} ${line}`);
  };
  const { code, lines, share } = await runNode(args, { silentMinutes, onLine, isIdle: computes });
  const counts =
    kind === 'tool'
      ? countVerdicts([code === 0 ? 'passed' : 'failed'])
      : judged(countsOfOutput(lines) ?? countUnfinished(lines), code);
  const remarks = findUnpassed(lines);
  const isExplained = counts.failed === 0 || remarks.some((line) => line.startsWith('FAIL'));
  return {
    counts,
    share,
    remarks: isExplained ? remarks : [...remarks, ...lines.slice(-shownAgain), `exit code ${code}`],
  };
}

/** Counts the results that a part has printed before it was stopped. The stop itself is one more failure. */
function countUnfinished(lines: readonly string[]): Counts {
  const count = (mark: string): number => lines.filter((line) => line.startsWith(mark)).length;
  return { passed: count('ok '), failed: count('FAIL ') + 1, skipped: count('SKIP ') };
}
