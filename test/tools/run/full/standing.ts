// What the ledger of a part says about its cases, and the text of `scripts/test --full --status`.
import { countVerdicts, formatCounts } from '../../../harness/suite/counts.ts';
import type { CaseResult } from '../../../harness/suite/ledger.ts';
import type { Part } from '../parts.ts';

/** `names`: all cases of the part. `results`: the oldest first. */
export type Standing = Readonly<{
  part: Part;
  ledger: string;
  names: readonly string[];
  results: readonly CaseResult[];
}>;

const findLast = ({ results }: Standing, name: string): CaseResult | undefined =>
  results.findLast((one) => one.name === name);

const listUnplayed = (standing: Standing): readonly string[] =>
  standing.names.filter((name) => findLast(standing, name) === undefined);

const listUnpassed = (standing: Standing): readonly string[] =>
  standing.names.filter((name) => findLast(standing, name)?.verdict !== 'passed');

/** Returns the parts that decide the exit code: those without emulated machines, if there are any. */
function listDeciding(all: readonly Standing[]): readonly Standing[] {
  const plain = all.filter(({ part }) => !part.emulated);
  return plain.length > 0 ? plain : all;
}

export const hasPassed = (all: readonly Standing[]): boolean => listDeciding(all).flatMap(listUnpassed).length === 0;

/** Returns the cases for the next instalment. Failed ones wait until all have been played, so that they cannot use up every instalment. */
export function listDue(standing: Standing, all: readonly Standing[]): readonly string[] {
  return listDeciding(all).flatMap(listUnplayed).length > 0 ? listUnplayed(standing) : listUnpassed(standing);
}

function formatTotal(all: readonly Standing[]): string {
  const verdicts = all.flatMap((one) => one.names.flatMap((name) => findLast(one, name)?.verdict ?? []));
  return `${formatCounts(countVerdicts(verdicts))}, ${all.flatMap(listUnplayed).length} not run`;
}

/** A case that has failed and passed with the same sources stays in view: it may show a race. */
function describeCase(standing: Standing, name: string): readonly string[] {
  const unpassed = standing.results.findLast((one) => one.name === name && one.verdict !== 'passed');
  if (unpassed === undefined) return [];
  const isOver = findLast(standing, name) !== unpassed;
  if (isOver && unpassed.verdict === 'skipped') return [];
  const reason = unpassed.lines.join('\n').split('\n', 1).join('');
  return [`${isOver ? 'failed, then passed' : unpassed.verdict}: ${standing.part.name}: ${name}`, `     ${reason}`];
}

export function formatStatus(all: readonly Standing[]): string {
  const emulated = all.filter(({ part }) => part.emulated);
  const width = Math.max(...all.map(({ part }) => part.name.length));
  return [
    ...all.map((one) => `${one.part.name.padEnd(width)}  ${formatTotal([one])}`),
    ...all.flatMap((one) => one.names.flatMap((name) => describeCase(one, name))),
    ...(emulated.length > 0 ? [`Emulated machines: ${formatTotal(emulated)}`] : []),
    `Full run: ${formatTotal(listDeciding(all))}`,
  ].join('\n');
}
