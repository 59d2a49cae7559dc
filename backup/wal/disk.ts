// Reads and writes files for cfha wal archive and restore. The file system is a parameter, so that tests can make any
// call fail.
import fs from 'node:fs';
import { cleanLine } from '../../lib/host/foreign-text.ts';
import { getErrorCode, unlessErrorIn } from '../../lib/host/system-error.ts';
import { formatLimit, limits, type Limit } from '../../lib/limits.ts';
import { ExpectedError, formatError } from './outcome.ts';

export type FileSystem = Pick<
  typeof fs,
  | 'openSync'
  | 'closeSync'
  | 'fstatSync'
  | 'readSync'
  | 'writeSync'
  | 'fsyncSync'
  | 'linkSync'
  | 'renameSync'
  | 'unlinkSync'
  | 'readdirSync'
  | 'existsSync'
>;

export const nodeFileSystem: FileSystem = fs;

/**
 * The size of one read: large enough to keep the number of NFS requests low, and small enough for the memory of any
 * host.
 */
const chunkBytes = 1 << 20;

/**
 * Calls `use` with an open file, and always closes the file. Without `flags`, the file is opened for reading. An error
 * of close(2) is thrown too, because NFS reports failed writes when the file is closed.
 */
export function withOpenFile<T>(
  disk: FileSystem,
  [path, flags = 'r']: readonly [path: string, flags?: string],
  use: (handle: number) => T,
): T {
  const handle = disk.openSync(path, flags, 0o600);
  let result: T;
  try {
    result = use(handle);
  } catch (error) {
    cleanUp(() => disk.closeSync(handle));
    throw error;
  }
  disk.closeSync(handle);
  return result;
}

/**
 * Closes or removes a temporary file. A failure is only printed: it must not replace the error that has caused the
 * cleanup, or undo the success of a copy.
 */
export function cleanUp(action: () => void): void {
  try {
    action();
  } catch (error) {
    if (getErrorCode(error) !== 'ENOENT') console.error(cleanLine(`cfha wal: a cleanup failed: ${formatError(error)}`));
  }
}

/** Reads from a file until the buffer is full or the file ends. Returns the number of bytes. */
function fillBuffer(disk: FileSystem, handle: number, buffer: Buffer): number {
  let done = 0;
  for (let read = -1; read !== 0 && done < buffer.length; done += read)
    read = disk.readSync(handle, buffer, done, buffer.length - done, null);
  return done;
}

/** Returns the first bytes of a file; fewer if it is shorter. */
export function readFirstBytes(disk: FileSystem, path: string, bytes: number): Buffer {
  return withOpenFile(disk, [path], (handle) => {
    const buffer = Buffer.alloc(bytes);
    return buffer.subarray(0, fillBuffer(disk, handle, buffer));
  });
}

/** Returns the content of a file. Throws `ExpectedError` if it is larger than the limit. */
export function readWithinLimit(disk: FileSystem, path: string, limit: Limit): Buffer {
  const bytes = readFirstBytes(disk, path, limit.max + 1);
  if (bytes.length > limit.max) throw new ExpectedError(`${path} is larger than ${formatLimit(limit)}`);
  return bytes;
}

/** Returns the text of a timeline history, or of one of cfha's records in the archive. */
export function readSmallText(disk: FileSystem, path: string): string {
  return readWithinLimit(disk, path, limits.archiveTextFile).toString();
}

export function readFileSize(disk: FileSystem, path: string): number {
  return withOpenFile(disk, [path], (handle) => disk.fstatSync(handle).size);
}

/** `flags`: how the target is opened. `sync`: whether the target is flushed with fsync. */
type WriteTarget = { readonly to: string; readonly flags: string; readonly sync: boolean };
export type FileCopy = WriteTarget & { readonly from: string };

/** On a full disk, one call may write only a part of the bytes. */
function writeAll(disk: FileSystem, handle: number, bytes: Buffer): void {
  for (let done = 0; done < bytes.length;) done += disk.writeSync(handle, bytes, done, bytes.length - done, null);
}

export function writeBytes(disk: FileSystem, bytes: Buffer, { to, flags, sync }: WriteTarget): void {
  withOpenFile(disk, [to, flags], (handle) => {
    writeAll(disk, handle, bytes);
    if (sync) disk.fsyncSync(handle);
  });
}

/** Copies a file, and returns the number of bytes. */
export function copyBytes(disk: FileSystem, { from, to, flags, sync }: FileCopy): number {
  return withOpenFile(disk, [from], (source) =>
    withOpenFile(disk, [to, flags], (target) => {
      const buffer = Buffer.alloc(chunkBytes);
      let bytes = 0;
      for (let read = fillBuffer(disk, source, buffer); read > 0; read = fillBuffer(disk, source, buffer)) {
        writeAll(disk, target, buffer.subarray(0, read));
        bytes += read;
      }
      if (sync) disk.fsyncSync(target);
      return bytes;
    }),
  );
}

/** The position of the first difference between two files, and both sizes. */
export type Difference = { readonly at: number; readonly sizes: readonly [number, number] };

/** Returns undefined if the files are equal. */
export function findDifference(disk: FileSystem, a: string, b: string): Difference | undefined {
  return withOpenFile(disk, [a], (first) =>
    withOpenFile(disk, [b], (second) => {
      const sizes: [number, number] = [disk.fstatSync(first).size, disk.fstatSync(second).size];
      const buffers = [Buffer.alloc(chunkBytes), Buffer.alloc(chunkBytes)] as const;
      for (let at = 0; ; at += chunkBytes) {
        const parts = [
          buffers[0].subarray(0, fillBuffer(disk, first, buffers[0])),
          buffers[1].subarray(0, fillBuffer(disk, second, buffers[1])),
        ] as const;
        const part = findFirstDifference(...parts);
        if (part !== undefined) return { at: at + part, sizes };
        if (parts[0].length < chunkBytes) return undefined;
      }
    }),
  );
}

export function findFirstDifference(a: Buffer, b: Buffer): number | undefined {
  if (a.equals(b)) return undefined;
  const shorter = Math.min(a.length, b.length);
  for (let n = 0; n < shorter; n++) if (a[n] !== b[n]) return n;
  return shorter;
}

/** Flushes a file with fsync, and then the directory that contains the file. */
export function syncFile(disk: FileSystem, path: string, directory: string): void {
  withOpenFile(disk, [path], (handle) => disk.fsyncSync(handle));
  syncDirectory(disk, directory);
}

/**
 * Flushes a directory with fsync. Some file systems cannot sync a directory, and return EINVAL or EBADF. These errors
 * are ignored, as in PostgreSQL (fsync_fname).
 */
export function syncDirectory(disk: FileSystem, directory: string): void {
  unlessErrorIn(['EINVAL', 'EBADF'], () => withOpenFile(disk, [directory], (handle) => disk.fsyncSync(handle)));
}

/** Replaces a small text file atomically. */
export function replaceTextFile(disk: FileSystem, path: string, text: string): void {
  const part = `${path}${unfinishedSuffix}`;
  writeBytes(disk, Buffer.from(text), { to: part, flags: 'w', sync: true });
  disk.renameSync(part, path);
}

/**
 * The suffix of temporary files that are still being written. If the writing process has exited, such a file can be
 * removed.
 */
export const unfinishedSuffix = '.cfha-new';
