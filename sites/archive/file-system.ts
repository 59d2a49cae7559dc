// Lets a site archive on a file system without hard links, such as a CIFS share.
import type { FileSystem } from '../../wal/disk.ts';

/**
 * Returns a file system that renames a file if it cannot link it. A rename is refused if the target exists. That test is not atomic, which
 * is enough for a pair: each timeline has one server that archives it.
 */
export function withRenameForLink(disk: FileSystem): FileSystem {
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
