// Ends a command after a given step.
import type { ChildProcess } from 'node:child_process';
import { createInterface } from 'node:readline';

/** Returns the `n`th line that `isStep` accepts; undefined if the command ends before it. */
export async function untilStep(child: ChildProcess, n: number, isStep: RegExp): Promise<string | undefined> {
  if (child.stdout === null) throw new Error('the output of the command is not a pipe');
  let count = 0;
  const lines = createInterface({ input: child.stdout });
  return new Promise((resolve) => {
    lines.on('line', (line) => {
      if (isStep.test(line) && (count += 1) === n) resolve(line);
    });
    lines.on('close', () => resolve(undefined));
  });
}
