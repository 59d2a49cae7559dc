// Keeps the ledger on disk, for a watcher or a node that starts again while no other node can tell it the lists.
import { readFile } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import * as z from 'zod';
import { OperationalError } from '../../../lib/host/processes/exec.ts';
import { repeatIfDenied, replaceFileInBackground } from '../../../lib/host/storage/background-file.ts';
import { ignoreMissing } from '../../../lib/host/system-error.ts';
import { parseJson } from '../../../lib/json.ts';
import type { Failures } from './failures.ts';
import { listSchema, type Ledger } from './ledger.ts';

const minPauseMs = 5000;

async function load(file: string, ledger: Ledger): Promise<void> {
  const { data } = z
    .array(listSchema)
    .safeParse(parseJson((await repeatIfDenied(() => readFile(file, 'utf8')).catch(ignoreMissing)) ?? '[]'));
  if (data === undefined) throw new OperationalError('the file is damaged, and will be replaced');
  data.forEach(ledger.put);
}

/**
 * Loads the file, and returns a function that has any change saved soon. The signal ends the pause between two writes.
 */
export function keepLedger(
  file: string,
  ledger: Ledger,
  { failures, signal }: { readonly failures: Failures; readonly signal: AbortSignal },
): () => void {
  const work = `keeping ${file}`;
  let queue = failures.attempt(work, () => load(file, ledger));
  let isQueued = false;
  let saved: string | undefined;
  const save = async (): Promise<void> => {
    isQueued = false;
    const lists = ledger.listOpen();
    const versions = lists.map(({ id, version }) => [id, version]).join();
    if (versions === saved) return;
    await failures.attempt(work, async () => {
      await replaceFileInBackground(file, JSON.stringify(lists));
      saved = versions;
    });
    await Promise.allSettled([sleep(minPauseMs, undefined, { signal })]);
  };
  return () => {
    if (!isQueued) queue = queue.then(save);
    isQueued = true;
  };
}
