// What came of the cases, as a table.
import { countVerdicts, type Counts } from '../../../harness/suite/counts.ts';
import type { Setup } from './case.ts';

export type Result = Readonly<{
  number: number;
  kind: number;
  setup: Setup;
  title: string;
  good: boolean;
  /** What happens now; where it failed, the reason. */
  now: string;
  seconds: number;
}>;

const heads = ['report', 'kind', 'setup', 'what happens', 'result'] as const;

/** The table, one line for each case, in the order of the reports. */
export function tableText(results: readonly Result[]): string {
  const ordered = [...results].sort((a, b) => a.number - b.number);
  return [heads, heads.map(() => '---'), ...ordered.map(cells)].map((line) => `| ${line.join(' | ')} |`).join('\n');
}

function cells({ number, kind, setup, good, now }: Result): readonly string[] {
  const shown = [String(number).padStart(2, '0'), kind === 0 ? '' : String(kind), setup, firstLine(now)];
  return [...shown, good ? 'ok' : 'FAILED'].map((cell) => cell.replaceAll('|', '\\|'));
}

const longest = 300;

function firstLine(text: string): string {
  const [line = ''] = text.split('\n');
  return line.length > longest ? `${line.slice(0, longest)}…` : line;
}

export function countsOf(results: readonly Result[]): Counts {
  return countVerdicts(results.map(({ good }) => (good ? 'passed' : 'failed')));
}
