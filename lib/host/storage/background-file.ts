// Writes a file in Node's thread pool, so that a disk that hangs does not stop the process.
import { mkdir, open, rename, rm, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { getErrorCode } from '../system-error.ts';

/**
 * While the main thread acts as another user, so does the thread pool. Root's own work is denied in that moment, and is
 * repeated.
 */
export async function repeatIfDenied<T>(work: () => Promise<T>, attempts = 10): Promise<T> {
  try {
    return await work();
  } catch (error) {
    if (attempts <= 1 || getErrorCode(error) !== 'EACCES') throw error;
    return repeatIfDenied(work, attempts - 1);
  }
}

/** Replaces a private file atomically. Only for a path that no other user controls, and for one call at a time. */
export async function replaceFileInBackground(file: string, text: string): Promise<void> {
  await repeatIfDenied(() => mkdir(dirname(file), { recursive: true, mode: 0o700 }));
  await repeatIfDenied(() => writeFile(`${file}.new`, text, { mode: 0o600, flush: true }));
  await repeatIfDenied(() => rename(`${file}.new`, file));
}

/**
 * Tests whether a file could be replaced, without changing it. Only for a directory in which no other user may write.
 */
export async function testWriteBeside(file: string): Promise<void> {
  await (await repeatIfDenied(() => open(file, 'r+'))).close();
  await using handle = await repeatIfDenied(() => open(`${file}.test`, 'w', 0o600));
  await repeatIfDenied(() => rm(`${file}.test`));
  await handle.writeFile(Buffer.alloc(4096, 'test'));
  await handle.sync();
}
