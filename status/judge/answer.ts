// The text of a problem starts with its answer to the question of `cfha status`, as in "no: db2 is in standby". Pure.
import type { Problem } from '../../meta/status-problems.ts';

const answers = ['no', 'not yet', 'unsure', 'unknown'] as const;

type Finding = Pick<Problem, 'says'>;

/** Undefined for a warning, which answers no question. */
export function readAnswer({ says }: Finding): (typeof answers)[number] | undefined {
  return answers.find((answer) => says.startsWith(`${answer}: `));
}

/** Returns the text without its answer. */
export function readCause(finding: Finding): string {
  const answer = readAnswer(finding);
  return answer === undefined ? finding.says : finding.says.slice(`${answer}: `.length);
}

/** True if the problem is only that something could not be measured. No command refuses to work because of such a problem. */
export const isUnknown = (finding: Finding): boolean => readAnswer(finding) === 'unknown';
