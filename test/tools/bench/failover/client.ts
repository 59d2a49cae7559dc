// Runs the bench's client, and waits for its writes. A wait starts no programs, which would slow the failover down.
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import type { Stage } from '../../../harness/region/stage.ts';
import { sql } from '../../../harness/region/words.ts';
import { clientDefaults } from '../../../harness/testbed/client-process.ts';
import { exitCode } from '../../../harness/testbed/processes.ts';
import { becomesTrue, expect } from '../../../harness/waiting.ts';
import type { Write } from './writes.ts';

const patience = { seconds: 180, everyMs: 20 };

export type Client = AsyncDisposable &
  Readonly<{
    writes: readonly Write[];
    /** Returns the first answer that is not undefined. */
    waitFor: <T>(what: string, find: () => T | undefined | Promise<T | undefined>) => Promise<T>;
  }>;

export async function startClient(stage: Stage, primary: string): Promise<Client> {
  await sql(stage, primary, `grant pg_read_all_stats to ${clientDefaults.user}`);
  const argv = [process.execPath, join(import.meta.dirname, 'writer.ts'), stage.region.passwords.cloudforms.file];
  const child = stage.testbed.start('admin', argv, { stdio: 'pipe' });
  const ended = exitCode(child);
  expect(child.stdout !== null && child.stderr !== null, 'the client has no output');
  const writes: Write[] = [];
  let lastError = 'none';
  createInterface(child.stdout).on('line', (line) => writes.push(JSON.parse(line) as Write));
  createInterface(child.stderr).on('line', (line) => (lastError = line));
  return {
    writes,
    waitFor: async (what, find) => {
      let answer: Awaited<ReturnType<typeof find>> | undefined;
      await becomesTrue(async () => child.stdin?.writable !== true || (answer = await find()) !== undefined, patience);
      expect(answer !== undefined, `waited in vain until ${what}; the client's last error: ${lastError}`);
      return answer;
    },
    [Symbol.asyncDispose]: async () => {
      child.stdin?.end();
      await ended;
    },
  };
}
