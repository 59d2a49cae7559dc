// Runs the main program from Node's startup snapshot, and makes the process fail if the program cannot finish.

import { defectReportAdvice } from '../../../meta/defect-report.ts';
import { cleanLines } from '../foreign-text.ts';
import { describeSystemError, formatStack } from '../system-error.ts';
import { OperationalError } from './exec.ts';

/**
 * Repairs the timers of Node.js after a start from a snapshot. The snapshot still has the expiry time of a timer from
 * the build, although the new process has no timers (`nextExpiry` in lib/internal/timers.js, Node 26). Node arms the
 * system timer only for a timer that expires before `nextExpiry`. A timer that expires later, such as a time limit,
 * would never fire. A timer of 1 ms expires early enough, and when it has fired, Node recalculates `nextExpiry`.
 */
function repairTimers(): void {
  setTimeout(() => undefined, 1);
}

/**
 * Returns the message for an error that no code has handled. An error of the operating system and an
 * `OperationalError` are no defects.
 */
export function formatUnhandledError(error: unknown): string {
  if (error instanceof OperationalError) return `${error.message}\n`;
  return `${describeSystemError(error) ?? `internal error: ${formatStack(error)}\n${defectReportAdvice}`}\n`;
}

/**
 * Runs a program and passes its exit code to `ended`. If the event loop becomes empty before the program has finished,
 * the process exits with 1. Node's default would be 0, which would wrongly report to Pacemaker or to an administrator
 * that the work is done.
 */
export function runToCompletion(program: () => Promise<number>, ended: (code: number) => void): void {
  repairTimers();
  const fail = (error: unknown): never => {
    process.stderr.write(cleanLines(formatUnhandledError(error)));
    process.exit(1);
  };
  const abandoned = () => fail('the event loop is empty, but the work is not done');
  process.once('beforeExit', abandoned);
  process.on('uncaughtException', fail); // such as the error event of an output on a full disk
  program().then((code) => {
    process.off('beforeExit', abandoned);
    ended(code);
  }, fail);
}
