// The outcome of a step.
import type { Result } from '../../lib/host/processes/exec.ts';
import { maskSecretForms } from '../../lib/host/secrets/forms.ts';
import type { Reason } from '../reasons.ts';
import { describeStep, type Step } from '../steps.ts';

/**
 * The result of a step. Without `failed` the step has succeeded; `remark` is then a warning, and `info` a plain
 * message.
 */
export type StepOutcome = {
  readonly failed?: Reason;
  readonly remark?: Reason;
  readonly info?: Reason;
  /** The outcomes of work that precedes the step, and cannot fail it. */
  readonly preparations?: readonly StepOutcome[];
};

/** The type of the step with this name, such as `NamedStep<'start server'>`. */
export type NamedStep<D extends Step['do']> = Extract<Step, { do: D }>;

/**
 * Returns why a program could not run or was killed. Otherwise returns its last line on stderr or, without such a line,
 * its exit code.
 */
export function describeProgramExit(result: Result): string {
  const line = result.stderr.trim().split('\n').pop() ?? '';
  return result.failure ?? (line === '' ? `exit code ${String(result.code)}` : maskSecretForms(line));
}

/** Returns the outcome of a step that runs one program: the step has failed unless the exit code is 0. */
export function convertExitToOutcome(step: Step, result: Result): StepOutcome {
  return result.code === 0
    ? {}
    : { failed: { code: 'STEP_FAILED', step: describeStep(step), message: describeProgramExit(result) } };
}
