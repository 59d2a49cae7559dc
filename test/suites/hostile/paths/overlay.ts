// A directory that is put back in milliseconds: an overlay over itself, whose changes lie in memory. Only in a mount
// namespace of one's own.
import { execFileSync } from 'node:child_process';
import { mkdirSync } from 'node:fs';

export type Overlay = {
  /** What has been changed since the last restoring, as a tree; whiteouts are what was removed. */
  readonly changes: string;
  /** Forgets all changes. No process may be in the directory. */
  readonly restore: () => void;
};

// A copy of a sparse file of 2 GB ends here, and not in the machine's memory.
const size = '600m';

// redirect_dir: the agent renames directories. /usr/share/doc/linux-doc/filesystems/overlayfs.rst
const mounting = `mount -t tmpfs -o size=${size} tmpfs "$2"
mkdir "$2/upper" "$2/work"
mount -t overlay overlay -o "lowerdir=$1,upperdir=$2/upper,workdir=$2/work,redirect_dir=on" "$1"`;

const sh = (script: string, ...words: readonly string[]): void =>
  void execFileSync('sh', ['-euc', script, 'sh', ...words], { stdio: ['ignore', 'ignore', 'inherit'] });

/** Covers the directory; `store` is an empty directory's name. */
export function cover(directory: string, store: string): Overlay {
  mkdirSync(store);
  sh(mounting, directory, store);
  return {
    changes: `${store}/upper`,
    restore: () => sh(`umount -l "$1"; umount -l "$2"\n${mounting}`, directory, store),
  };
}
