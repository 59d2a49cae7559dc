// Creates and changes files of a fixed size, such as WAL segments. In another user's directory, call these functions
// within asServiceUser.
import { closeSync, constants, fchmodSync, fstatSync, fsyncSync, openSync, writeFileSync, writeSync } from 'node:fs';
import { OperationalError } from '../processes/exec.ts';
import { deleteFile, renameFile, useHandle } from '../files/disk.ts';

const { O_WRONLY, O_CREAT, O_EXCL, O_DSYNC, O_NOFOLLOW, O_NONBLOCK, O_NOCTTY } = constants;

export type SizedFile = Readonly<{ path: string; size: number }>;

/**
 * Writes every block, so that no later write can find the disk full. `part`: the path of the file until it is whole.
 */
export function createZeroedFile({ path, size }: SizedFile, part: string, mode: number): void {
  deleteFile(part);
  const handle = openSync(part, O_WRONLY | O_CREAT | O_EXCL, 0o600);
  try {
    const zeros = Buffer.alloc(1024 ** 2);
    for (let done = 0; done < size; done += zeros.length) writeFileSync(handle, zeros.subarray(0, size - done));
    fchmodSync(handle, mode);
    fsyncSync(handle);
    renameFile(part, path);
  } finally {
    closeSync(handle);
    deleteFile(part);
  }
}

/** Returns when the bytes are on the disk. Throws unless the path has a regular file of that size. */
export function overwriteRange({ path, size }: SizedFile, offset: number, bytes: Buffer): void {
  useHandle(path, openSync(path, O_WRONLY | O_DSYNC | O_NOFOLLOW | O_NONBLOCK | O_NOCTTY), (handle) => {
    const found = fstatSync(handle);
    if (!found.isFile() || found.size !== size) throw new OperationalError(`${path} is no file of ${size} bytes`);
    for (let done = 0; done < bytes.length;) done += writeSync(handle, bytes, done, bytes.length - done, offset + done);
  });
}
