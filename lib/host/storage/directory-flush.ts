// Tests whether a file system completes a write. The test changes a directory's access time and flushes it. That needs
// a journal commit and a flush of the device, or an answer of the NFS server. The test needs no free space, and leaves
// no file for a backup to find.
import { constants } from 'node:fs';
import { open } from 'node:fs/promises';

/**
 * Returns the number of the directory's device. Every call runs in a thread of the pool, so a hang leaves the event
 * loop free.
 */
export async function flushDirectory(path: string): Promise<bigint> {
  const handle = await open(path, constants.O_RDONLY | constants.O_DIRECTORY);
  try {
    const { dev, mtime } = await handle.stat({ bigint: true });
    await handle.utimes(new Date(), mtime);
    await handle.sync().catch((error: unknown) => {
      // Some network file systems cannot flush a directory. The file server has confirmed the change of the time.
      if ((error as NodeJS.ErrnoException).code !== 'EINVAL') throw error;
    });
    return dev;
  } finally {
    await handle.close();
  }
}
