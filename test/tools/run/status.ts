// The text of `scripts/test --status`.
import { countVerdicts, formatCounts } from '../../harness/suite/counts.ts';
import type { Listed } from './catalog.ts';
import { makeJobs } from './choice.ts';

function formatTotal(cases: readonly Listed[]): string {
  const results = cases.flatMap(({ last }) => last ?? []);
  const [oldest] = results.map(({ at }) => at.slice(0, 10)).toSorted();
  const counts = formatCounts(countVerdicts(results.map(({ verdict }) => verdict)));
  return `${counts}, ${cases.length - results.length} not played${oldest ? `; oldest ${oldest}` : ''}`;
}

export function formatStatus(all: readonly Listed[]): string {
  const unpassed = all.flatMap(({ last }) => last ?? []).filter(({ verdict }) => verdict !== 'passed');
  return [
    ...makeJobs(all).map(({ part, cases }) => `${part.name.padEnd(25)}${formatTotal(cases)}`),
    ...unpassed.map((one) => `${one.verdict} at ${one.commit} with --seed ${one.seed}: ${one.part}: ${one.name}`),
    `All: ${formatTotal(all)}`,
  ].join('\n');
}
