// The text of `scripts/test --status`.
import { countVerdicts, formatCounts } from '../../harness/suite/counts.ts';
import type { Listed } from './catalog.ts';
import { makeJobs } from './choice.ts';
import type { Result } from './results.ts';

function formatTotal(cases: readonly Listed[]): string {
  const results = cases.flatMap(({ counted }) => counted ?? []);
  const [oldest] = results.map(({ at }) => at.slice(0, 10)).toSorted();
  const counts = formatCounts(countVerdicts(results.map(({ verdict }) => verdict)));
  return `${counts}, ${cases.length - results.length} without a result that counts${oldest ? `; oldest ${oldest}` : ''}`;
}

const formatUnpassed = ({ verdict, commit, seed, part, name, reason }: Result): string =>
  `${verdict} at ${commit} with --seed ${seed}: ${part}: ${name}${reason === undefined ? '' : `: ${reason}`}`;

export function formatStatus(all: readonly Listed[]): string {
  const unpassed = all.flatMap(({ counted }) => counted ?? []).filter(({ verdict }) => verdict !== 'passed');
  return [
    ...makeJobs(all).map(({ part, cases }) => `${part.name.padEnd(25)}${formatTotal(cases)}`),
    ...unpassed.map(formatUnpassed),
    `All: ${formatTotal(all)}`,
  ].join('\n');
}
