// Reads the errors that PostgreSQL's client programs (pg_rewind, pg_basebackup, pg_controldata) write to stderr.
// https://www.postgresql.org/docs/current/error-style-guide.html

import { OperationalError, type Result } from '../../../host/processes/exec.ts';

/** Returns the error messages of a program with their details, at most 300 characters. */
export function extractErrors(stderr: string): string {
  const lines = stderr.split('\n').filter((line) => line.includes('error:') || line.includes('DETAIL:'));
  // The text before `error:`, such as a progress report, is removed. The result may become part of the agent's exit
  // reason, which Pacemaker truncates.
  const errors = lines.map(removeErrorPrefix);
  return (errors.length > 0 ? errors : stderr.trim().split('\n').slice(-1)).join(' ').slice(0, 300);
}

/**
 * Removes the program's prefix from an error line. If the line quotes a server's message, also removes the server's
 * prefix.
 */
function removeErrorPrefix(line: string): string {
  return line.replace(/^.*?\berror: (?:[\w ]+: (?:ERROR|FATAL|PANIC): +)?/, '');
}

/** Throws `OperationalError` with the error message of a program if it did not exit with 0. */
export function expectSuccess(program: string, { code, stderr, failure }: Result): void {
  if (code !== 0) throw new OperationalError(`${program}: ${failure ?? extractErrors(stderr)}`);
}

/**
 * Returns the warnings and errors of a program. If there are none, returns its last lines that are not progress
 * reports. Warnings are included, because a server's warning can name the file that caused the error.
 */
export function extractErrorDetails(stderr: string): string {
  const lines = stderr.split(/[\r\n]+/).filter((line) => line.trim() !== '' && !/\d kB \(/.test(line));
  const problems = lines.filter((line) => /\b(error|WARNING|ERROR|FATAL|DETAIL):/.test(line));
  return (problems.length > 0 ? problems.slice(0, 4) : lines.slice(-4)).map(removeErrorPrefix).join(' ').slice(0, 500);
}
