// Reads the report of `jest --json`.
import { countVerdicts, type Counts, type Verdict } from '../../harness/suite/counts.ts';
import type { Assertion, FileReport } from '../../harness/suite/jest.ts';

const verdictOf = ({ status }: Assertion): Verdict => (status === 'passed' || status === 'failed' ? status : 'skipped');

/** A file that fails outside its tests, for example in an import, counts as a failed test. */
export function countFile({ status, assertionResults }: FileReport): Counts {
  const counts = countVerdicts(assertionResults.map(verdictOf));
  return status === 'failed' && counts.failed === 0 ? { ...counts, failed: 1 } : counts;
}

/** Returns a line for each skipped test, whose name has the reason, and the failures. */
export function describeFile({ name, status, message, assertionResults }: FileReport): readonly string[] {
  return [
    ...assertionResults.filter((one) => verdictOf(one) === 'skipped').map(({ fullName }) => `SKIP ${fullName}`),
    ...(status === 'failed' ? [`FAIL ${name}`, message.replaceAll(/^/gm, '     ')] : []),
  ];
}
