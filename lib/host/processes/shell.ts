// Quotes text for POSIX shells. ssh needs a command as one string, and only this file converts arguments to such a
// string.
import { programPath, type Argv, type Command } from './exec.ts';

/** Quotes a text, so that a POSIX shell reads it as one word. */
export function quoted(text: string): string {
  return /^[A-Za-z0-9_@%+=:,./-]+$/.test(text) ? text : `'${text.replaceAll("'", `'\\''`)}'`;
}

/** Returns the words of a command line without their quotes. Nothing is expanded. */
export function splitCommandLine(line: string): string[] {
  return [...line.matchAll(/(?:"(?:\\.|[^"\\])*"|'[^']*'|\\.|[^\s'"\\])+/gs)].map(([word]) => unquote(word));
}

function unquote(word: string): string {
  return word.replaceAll(/"(?:\\.|[^"\\])*"|'[^']*'|\\./gs, (part) => {
    if (part.startsWith("'")) return part.slice(1, -1);
    return part.startsWith('"') ? part.slice(1, -1).replaceAll(/\\(["\\$`])/g, '$1') : part.slice(1);
  });
}

/** Returns a command line that a POSIX shell reads as exactly these arguments. */
export function formatCommandLine(argv: readonly string[]): string {
  return argv.map(quoted).join(' ');
}

/**
 * Returns the command that passes the output of each program to the next, so that a host filters a long output before
 * it sends it. The exit code is that of the last program.
 */
export function pipelineArgv(...programs: readonly Argv[]): Argv {
  // shellcheck disable=all -- each word is quoted
  return ['sh', '-c', programs.map(formatCommandLine).join(' | ')];
}

/**
 * Returns the command line with env(1) in front, which sets the command's environment variables. ssh cannot pass the
 * variables in another way.
 */
export function buildEnvArgv(command: Command): [string, ...string[]] {
  const env = { PATH: programPath, LC_ALL: 'C', ...command.env };
  return ['env', ...Object.entries(env).map(([name, value]) => `${name}=${value}`), ...command.argv];
}

/**
 * Runs the script on the standard input. Unlike with `sh -s`, an empty input fails, and no program can read a part of
 * the script.
 */
export const inputScriptArgv = ['sh', '-c', 'script=$(cat) && eval "${script:?}"'] as const;
