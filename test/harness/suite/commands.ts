// Observes the commands of cfha that a case runs, so that `covers` is a fact.
import { AsyncLocalStorage } from 'node:async_hooks';
import type { ChildProcess } from 'node:child_process';
import { subscribe } from 'node:diagnostics_channel';

const succeeded = new AsyncLocalStorage<string[]>();

// Node reports every asynchronous child process here, whichever function of the harness has started it.
subscribe('child_process', (message) => {
  const child = (message as { process: ChildProcess }).process;
  const lines = succeeded.getStore();
  child.once('exit', (code) => code === 0 && lines?.push(child.spawnargs.join(' ')));
});

/** Does the work. Returns those of the commands that it has not run with exit code 0. */
export async function findUnplayed(commands: readonly string[], work: () => Promise<void>): Promise<readonly string[]> {
  const lines: string[] = [];
  await (commands.length === 0 ? work() : succeeded.run(lines, work));
  return commands.filter((command) => !lines.some((line) => runsCommand(line, command)));
}

/**
 * Returns true if a command line runs a command such as `update --back`, and not only its plan, unless that is asked
 * for. `pair rejoin` stands for `cfha rejoin` in a case of a pair.
 */
export function runsCommand(line: string, command: string): boolean {
  const [name = '', ...options] = command.replace(/^pair /, '').split(/ (?=--)/);
  const calls = [...line.matchAll(new RegExp(`(?<![\\w-])cfha ${name}(?![\\w-])([^;&|\\n]*)`, 'g'))];
  return calls
    .map(([, rest = '']) => rest.split(/[ =]/))
    .filter(
      (words) =>
        !['--plan', '--dry-run', '--help'].some((option) => words.includes(option) && !options.includes(option)),
    )
    .some((words) => options.every((option) => words.includes(option)));
}
