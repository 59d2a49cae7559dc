// Lets a site archive on a file system without hard links, such as a CIFS share.
import type { FileSystem } from '../../wal/disk.ts';

/**
 * Returns a file system that renames a file if it cannot link it. A rename is refused if the target exists. The test
 * and the rename are not atomic. That is safe in a pair, because only one server archives each timeline.
 */
export function addRenameFallback(disk: FileSystem): FileSystem {
  return {
    ...disk,
    linkSync: (from, to) => {
      try {
        disk.linkSync(from, to);
      } catch (error) {
        if (disk.existsSync(to)) throw error;
        disk.renameSync(from, to);
      }
    },
  };
}
