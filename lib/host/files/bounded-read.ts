// Reads files that another user can write. Every read has a size limit, and refuses pipes and devices. As root, a read
// follows no symbolic link that the other user could have created.
import { type Stats, closeSync, constants, fstatSync, openSync, readSync, statSync } from 'node:fs';
import { formatSize } from '../../units/size.ts';
import { isRootControlledPath } from './as-owner.ts';
import { decodeLosslessly } from './lossless-text.ts';

/**
 * The result of reading a file with a size limit: the text, the fact that the file is missing, or why the read failed.
 */
export type BoundedText = { readonly text: string } | { readonly missing: true } | { readonly problem: string };

class NotRegularFile extends Error {
  override readonly message = 'it is not a regular file';
}

/**
 * Returns the flags for opening a file. Root follows a symbolic link only if no other user can have created it. A
 * process that is not root always follows links.
 */
function selectOpenFlags(file: string): number {
  const follows = process.geteuid?.() !== 0 || isRootControlledPath(file);
  return constants.O_RDONLY | constants.O_NONBLOCK | constants.O_NOCTTY | (follows ? 0 : constants.O_NOFOLLOW);
}

/** Calls `read` with an open regular file. Throws `NotRegularFile`, and the errors of the system calls. */
export function withRegularFile<T>(file: string, read: (handle: number, found: Stats) => T): T {
  // The type is checked before the file is opened, because opening a device can have an effect. The open file is
  // checked again, because the path may have changed meanwhile.
  if (!statSync(file).isFile()) throw new NotRegularFile();
  const handle = openSync(file, selectOpenFlags(file));
  try {
    const found = fstatSync(handle);
    if (!found.isFile()) throw new NotRegularFile();
    return read(handle, found);
  } finally {
    closeSync(handle);
  }
}

/** Returns undefined if a system call fails, as it does when a file or a process has just gone. */
export function readOrUndefined<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch {
    return undefined;
  }
}

/**
 * Returns the text of a regular file of at most `maxBytes`, or why the file cannot be read. A named pipe does not block
 * the call.
 */
export function readBoundedText(file: string, maxBytes: number): BoundedText {
  try {
    return withRegularFile(file, (handle) => readTextUpTo(handle, maxBytes));
  } catch (error) {
    if (error instanceof NotRegularFile) return { problem: 'is not a regular file' };
    const { code } = error as NodeJS.ErrnoException;
    return code === 'ENOENT' ? { missing: true } : { problem: `cannot be read (${String(code)})` };
  }
}

/** Returns the text of a regular file; undefined if the file cannot be read or has more than `maxBytes`. */
export function readTextIfSmall(file: string, maxBytes: number): string | undefined {
  const found = readBoundedText(file, maxBytes);
  return 'text' in found ? found.text : undefined;
}

/**
 * Returns the trimmed first line of a regular file; undefined if the file cannot be read. `bytes`: how much of the file
 * is read at most.
 */
export function readFirstLine(file: string, bytes: number): string | undefined {
  return readOrUndefined(() => withRegularFile(file, (handle) => readAtPosition(handle, 0, bytes)))
    ?.toString('utf8')
    .split('\n')[0]
    ?.trim();
}

/** Returns the first `bytes` of a regular file; undefined if the file cannot be read. */
export function readHead(file: string, bytes: number): Buffer | undefined {
  return readOrUndefined(() =>
    withRegularFile(file, (handle, { size }) => readAtPosition(handle, 0, Math.min(size, bytes))),
  );
}

/** Returns the last `bytes` of a regular file as text; undefined if the file cannot be read. */
export function readTail(file: string, bytes: number): string | undefined {
  return readOrUndefined(() =>
    withRegularFile(file, (handle, { size }) => readAtPosition(handle, Math.max(0, size - bytes), bytes)),
  )?.toString('utf8');
}

/** Returns a range of bytes from a file; undefined if the file cannot be read or ends before `to`. */
export function readByteRange(file: string, { from, to }: { from: number; to: number }): Buffer | undefined {
  return readOrUndefined(() =>
    withRegularFile(file, (handle, { size }) => {
      const bytes = size < to ? undefined : readAtPosition(handle, from, to - from);
      return bytes?.length === to - from ? bytes : undefined;
    }),
  );
}

/** Returns true if two regular files can be read, and have the same content. */
export function hasSameBytes(one: string, other: string): boolean {
  const a = Buffer.alloc(16 * chunkBytes);
  const b = Buffer.alloc(16 * chunkBytes);
  const compare = (first: number, second: number): boolean => {
    for (;;) {
      const ours = a.subarray(0, readSync(first, a));
      const theirs = b.subarray(0, readSync(second, b));
      if (!ours.equals(theirs)) return false;
      if (ours.length === 0) return true;
    }
  };
  return (
    readOrUndefined(() =>
      withRegularFile(one, (first) => withRegularFile(other, (second) => compare(first, second))),
    ) === true
  );
}

/** Returns the size of a regular file in bytes; undefined if the file cannot be opened. */
export function readFileSize(file: string): number | undefined {
  return readOrUndefined(() => withRegularFile(file, (_, { size }) => size));
}

/** Returns fewer bytes only at the end of the file. */
export function readAtPosition(handle: number, from: number, length: number): Buffer {
  const bytes = Buffer.alloc(length);
  let done = 0;
  for (let read = -1; read !== 0 && done < length; done += read)
    read = readSync(handle, bytes, done, length - done, from + done);
  return bytes.subarray(0, done);
}

const chunkBytes = 64 * 1024;

/**
 * Reads up to the end of the file and ignores its reported size. The file may grow meanwhile, and in /proc the size is
 * always 0.
 */
function readTextUpTo(handle: number, maxBytes: number): BoundedText {
  const chunks: Buffer[] = [];
  for (let done = 0; done <= maxBytes;) {
    const chunk = readAtPosition(handle, done, Math.min(chunkBytes, maxBytes + 1 - done));
    if (chunk.length === 0) return { text: decodeLosslessly(Buffer.concat(chunks)) };
    chunks.push(chunk);
    done += chunk.length;
  }
  return { problem: `is larger than ${formatSize(maxBytes)}` };
}
