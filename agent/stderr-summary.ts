// Formats the last lines that an action writes to stderr, for Pacemaker's log and its exit reason.
import { cleanLine } from '../lib/host/foreign-text.ts';
import { OperationalError } from '../lib/host/processes/exec.ts';
import { describeSystemError, formatStack } from '../lib/host/system-error.ts';
import { formatExitReason, formatLoggedReason } from './reasons.ts';
import type { ActionResult } from './loop.ts';

/** Returns the result of an action that has thrown an error. A fault of the host is no defect of the agent. */
export function convertErrorToResult(error: unknown): ActionResult {
  const message = error instanceof OperationalError ? error.message : describeSystemError(error);
  return {
    exit: 'generic',
    because: message === undefined ? { code: 'BUG', message: formatStack(error) } : { code: 'OS_ERROR', message },
  };
}

/**
 * Returns the result of an action as text for stderr. For a failure, the output has Pacemaker's exit reason, preceded
 * by the complete message if the exit reason is truncated.
 */
export function formatActionResult({ exit, because }: Required<ActionResult>): string {
  const isHealthy = exit === 'success' || exit === 'promoted' || exit === 'notRunning';
  if (isHealthy && !['MONITOR_BLIND', 'SERVER_FAILED'].includes(because.code))
    return formatStderrLine('INFO: ', formatLoggedReason(because));
  const whole = formatLoggedReason(because);
  const short = formatExitReason(because);
  return `${whole === short ? '' : formatStderrLine('ERROR: ', whole)}${formatStderrLine('ocf-exit-reason:', short)}`;
}

const maxLineLength = 8000;

/**
 * Returns the prefix and the text as exactly one line, because a line break in the text could forge a second exit
 * reason.
 */
export function formatStderrLine(prefix: string, text: string): string {
  return `${prefix}${cleanLine(text, maxLineLength)}\n`;
}
