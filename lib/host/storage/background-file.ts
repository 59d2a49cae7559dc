// Writes a file in Node's thread pool, so that a disk that hangs does not stop the process.
import { mkdir, open, rename, rm, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';

/** Replaces a private file atomically. Only for a path that no other user controls, and for one call at a time. */
export async function replaceFileInBackground(file: string, text: string): Promise<void> {
  await mkdir(dirname(file), { recursive: true, mode: 0o700 });
  await writeFile(`${file}.new`, text, { mode: 0o600, flush: true });
  await rename(`${file}.new`, file);
}

/** Tests whether a file could be replaced, without changing it. Only for a directory in which no other user may write. */
export async function testWriteBeside(file: string): Promise<void> {
  await (await open(file, 'r+')).close();
  const handle = await open(`${file}.test`, 'w', 0o600);
  try {
    await rm(`${file}.test`);
    await handle.writeFile(Buffer.alloc(4096, 'test'));
    await handle.sync();
  } finally {
    await handle.close();
  }
}
