// Writes files atomically, with an owner and a mode. In another user's directory, call these functions within
// asServiceUser or asPathOwner (docs/decisions/0019).
import {
  closeSync,
  constants,
  existsSync,
  fchmodSync,
  fchownSync,
  fstatSync,
  fsyncSync,
  ftruncateSync,
  linkSync,
  lstatSync,
  mkdirSync,
  openSync,
  readFileSync,
  readSync,
  readdirSync,
  realpathSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
  writeSync,
} from 'node:fs';
import { dirname } from 'node:path';
import { limits } from '../../limits.ts';
import { getErrorCode, missingPathCodes, unlessErrorIn, withErrorPath } from '../system-error.ts';
import { readOrUndefined, readTextIfSmall, readBoundedText, withRegularFile } from './bounded-read.ts';
import { encodeLosslessly } from './lossless-text.ts';
import { decodeSavedText } from './saved-text.ts';
import { withUmask } from './umask.ts';

export type FileOwner = { readonly uid: number; readonly gid: number };

/**
 * Returns the text of a regular file of at most 16 MiB; undefined if the file cannot be read. A named pipe does not
 * block the call.
 */
export function readText(file: string): string | undefined {
  return readTextIfSmall(file, limits.nodeTextFile.max);
}

/** Like `readText`, for a file of cfha that an administrator may have saved with an editor. */
export function readSavedText(file: string): string | undefined {
  const text = readText(file);
  return text && decodeSavedText(encodeLosslessly(text));
}

/** Calls `work` with an open file, and closes it. `path` is for errors. */
export function useHandle(path: string, handle: number, work: (handle: number) => void): void {
  withErrorPath(path, () => {
    try {
      work(handle);
    } finally {
      closeSync(handle);
    }
  });
}

/** `draft`: the name of the file until it is complete. */
type NewFile = FileOwner & { readonly draft?: string };

/**
 * Writes a temporary file in the same directory, then renames it to `file`. `fill` writes the content and returns the
 * mode.
 */
function replaceAtomically(file: string, { uid, gid, draft }: NewFile, fill: (handle: number) => number): void {
  const part = draft ?? `${file}.cfpgsql-new`;
  rmSync(part, { force: true });
  useHandle(file, openSync(part, 'wx', 0o600), (handle) => {
    const mode = fill(handle);
    if (process.geteuid?.() === 0) fchownSync(handle, uid, gid);
    fchmodSync(handle, mode);
    fsyncSync(handle);
  });
  renameSync(part, file);
  syncDirectory(dirname(file));
}

/** Replaces a file atomically. After a crash the file has either the old text or the new one. */
export function replaceFile(file: string, content: string | Buffer, as: NewFile & { readonly mode: number }): void {
  replaceAtomically(file, as, (handle) => {
    writeFileSync(handle, typeof content === 'string' ? encodeLosslessly(content) : content);
    return as.mode;
  });
}

/**
 * Like `replaceFile`, but `finish` gives the draft its attributes, and may refuse it. A file that is a mount point, as
 * /etc/hosts is in a container, is overwritten. Programs that read a whole directory ignore a name that ends with `~`.
 */
export function replaceByDraft(file: string, content: Buffer, finish: (draft: string) => void): void {
  const draft = `${file}.cfha-new~`;
  rmSync(draft, { force: true });
  try {
    useHandle(file, openSync(draft, 'wx', 0o600), (handle) => {
      writeFileSync(handle, content);
      finish(draft);
      fsyncSync(handle);
    });
    renameFile(draft, file);
  } catch (error) {
    if (getErrorCode(error) !== 'EBUSY') throw error;
    writeFileSync(file, content, { flush: true });
  } finally {
    rmSync(draft, { force: true });
  }
}

const chunkBytes = 1024 * 1024;

/** The default size limit of a copy: 1 GiB, the largest WAL segment that PostgreSQL supports. */
const maxCopyBytes = 2 ** 30;

/** Copies a regular file, by default with its mode, atomically. Throws if the file has more than `mostBytes`. */
export function copyFile(
  from: string,
  to: string,
  as: NewFile & Readonly<{ mostBytes?: number; mode?: number }>,
): void {
  const { mostBytes = maxCopyBytes } = as;
  replaceAtomically(to, as, (target) =>
    withRegularFile(from, (source, { size, mode }) => {
      if (size > mostBytes) throw new Error(`${from} has ${size} bytes, more than the limit of ${mostBytes}`);
      copyBytes(source, target, size);
      return as.mode ?? mode & 0o777;
    }),
  );
}

function copyBytes(source: number, target: number, size: number): void {
  const chunk = Buffer.alloc(Math.min(chunkBytes, size));
  for (let done = 0; done < size;) {
    const read = readSync(source, chunk, 0, Math.min(chunk.length, size - done), done);
    if (read === 0) return;
    for (let written = 0; written < read;) written += writeSync(target, chunk, written, read - written);
    done += read;
  }
}

/**
 * Changes the text of another user's file. Owner and mode do not change, and a symbolic link to the file remains a
 * link. `change` returns the new text. Bytes that are not UTF-8 stay as they are.
 */
export function rewriteFile(file: string, change: (text: string) => string): void {
  const target = realpathSync(file);
  const found = readBoundedText(target, limits.nodeTextFile.max);
  if (!('text' in found)) throw new Error(`${file} ${'problem' in found ? found.problem : 'is missing'}`);
  const content = change(found.text);
  if (content === found.text) return;
  const { uid, gid, mode } = statSync(target);
  replaceFile(target, content, { uid, gid, mode: mode & 0o7777 });
}

/**
 * Like `rewriteFile`, for a change that only adds to the end of the text. The addition is appended in place, so it
 * cannot undo what another program writes or renames at the same moment. Only a file that this user may not write is
 * replaced.
 */
export function extendFile(file: string, change: (text: string) => string): void {
  const target = realpathSync(file);
  const text = readText(target);
  const handle = text === undefined ? undefined : openToAppend(target);
  if (text === undefined || handle === undefined) return rewriteFile(file, change);
  useHandle(target, handle, () => {
    appendWhole(handle, encodeLosslessly(change(text).slice(text.length)), fstatSync(handle).size);
    fsyncSync(handle);
  });
}

export type EditedFile = {
  /** The content before the edit, with one character for each byte. */
  readonly text: string;
  /** Must be the only change. After a failure, the file has its former content. */
  readonly append: (text: string) => void;
  readonly truncate: (size: number) => void;
  readonly overwrite: (at: number, text: string) => void;
};

/**
 * Edits a small file that another program replaces at any time. A replacement may undo the edit, but the edit cannot
 * undo a replacement. It also works on most full disks. Creates a missing file with the mode 0600.
 */
export function editInPlace(path: string, edit: (file: EditedFile) => void): void {
  const { O_RDWR, O_CREAT, O_NONBLOCK, O_NOCTTY } = constants;
  useHandle(path, openSync(path, O_RDWR | O_CREAT | O_NONBLOCK | O_NOCTTY, 0o600), (handle) => {
    const found = fstatSync(handle);
    if (!found.isFile() || found.size > limits.nodeTextFile.max) throw new Error('it is no small regular file');
    const text = readFileSync(handle, 'latin1');
    edit({
      text,
      append: (more) => appendWhole(handle, more, text.length),
      truncate: (size) => ftruncateSync(handle, size),
      overwrite: (at, other) => void writeSync(handle, other, at),
    });
    fsyncSync(handle);
  });
}

function appendWhole(handle: number, text: string | Buffer, formerSize: number): void {
  try {
    writeFileSync(handle, text);
  } catch (error) {
    ftruncateSync(handle, formerSize); // a full disk may have taken half a line
    throw error;
  }
}

/** Returns undefined if the permission is missing. */
function openToAppend(file: string): number | undefined {
  const { O_WRONLY, O_APPEND, O_NOFOLLOW, O_NONBLOCK, O_NOCTTY } = constants;
  return unlessErrorIn(['EACCES'], () => openSync(file, O_WRONLY | O_APPEND | O_NOFOLLOW | O_NONBLOCK | O_NOCTTY));
}

/** Renames or moves a file, and flushes the target directory with fsync. */
export function renameFile(from: string, to: string): void {
  renameSync(from, to);
  syncDirectory(dirname(to));
}

/** Creates a file. Returns false if the file exists already. */
export function createFile(file: string, content: string, as: FileOwner & { readonly mode: number }): boolean {
  const part = `${file}.${process.pid}`;
  replaceFile(part, content, as);
  try {
    linkSync(part, file);
    return true;
  } catch (error) {
    if (getErrorCode(error) === 'EEXIST') return false;
    throw error;
  } finally {
    rmSync(part, { force: true });
    syncDirectory(dirname(file));
  }
}

/** Replaces a file by a symbolic link. The replacement is not atomic: for a moment the path does not exist. */
export function replaceWithSymlink(link: string, target: string): void {
  deleteFile(link);
  symlinkSync(target, link);
}

/** Stores a time as the file's modification time, which needs no room on a full disk. */
export function setFileTime(file: string, ms: number): void {
  utimesSync(file, ms / 1000, ms / 1000);
}

/** Removes a file. Does nothing if the file is missing. */
export function deleteFile(file: string): void {
  if (lstatSync(file, { throwIfNoEntry: false }) === undefined) return;
  rmSync(file, { force: true });
  syncDirectory(dirname(file));
}

/** Flushes a directory with fsync, so that the creation, renaming or removal of a file survives a crash. */
export function syncDirectory(directory: string): void {
  useHandle(directory, openSync(directory, 'r'), fsyncSync);
}

/**
 * Creates a directory and its parents. An existing directory gets the owner and the mode. A gid of -1 leaves the group
 * unchanged.
 */
export function makeDirectory(directory: string, as: FileOwner & { readonly mode: number }): void {
  // With root's umask 077, the owner could not pass the new parents.
  withUmask(0o022, () => mkdirSync(directory, { recursive: true }));
  setOwnerAndMode(directory, as);
}

/**
 * Sets owner and mode of a directory through a file descriptor. So both changes apply to the same directory, even if
 * another user replaces the path meanwhile.
 */
export function setOwnerAndMode(directory: string, { uid, gid, mode }: FileOwner & { readonly mode: number }): void {
  const place = realpathSync(directory);
  useHandle(place, openSync(place, constants.O_RDONLY | constants.O_DIRECTORY | constants.O_NOFOLLOW), (handle) => {
    if (process.geteuid?.() === 0) fchownSync(handle, uid, gid);
    fchmodSync(handle, mode);
  });
}

/** Returns true if the mode of the directory lets a user with these groups write. */
export function canWriteDirectory(
  directory: string,
  user: { readonly uid: number; readonly groups: readonly number[] },
): boolean {
  try {
    const { uid, gid, mode } = statSync(`${directory}/`);
    if (user.uid === 0) return true;
    if (uid === user.uid) return (mode & 0o200) !== 0;
    return user.groups.includes(gid) ? (mode & 0o020) !== 0 : (mode & 0o002) !== 0;
  } catch {
    return false;
  }
}

/** Returns the names in a directory; none if it cannot be read. */
export function listDirectory(directory: string): readonly string[] {
  return readOrUndefined(() => readdirSync(directory)) ?? [];
}

/**
 * Returns when a file was last written or renamed, in ms since 1970. Unlike the modification time, no program can set
 * this time.
 */
export function readChangeTimeMs(path: string): number | undefined {
  return readOrUndefined(() => statSync(path))?.ctimeMs;
}

export function readFileOwner(path: string): FileOwner | undefined {
  const entry = readOrUndefined(() => statSync(path));
  return entry && { uid: entry.uid, gid: entry.gid };
}

/** Returns the path with all symbolic links resolved; the unchanged path if the target is missing. */
export function realPath(path: string): string {
  return readOrUndefined(() => realpathSync(path)) ?? path;
}

/** Returns true for a directory, and for a link to one. */
export function isDirectory(path: string): boolean {
  return readOrUndefined(() => statSync(path))?.isDirectory() === true;
}

export function exists(path: string): boolean {
  return existsSync(path);
}

/**
 * Returns true if the path certainly does not exist. If this process lacks the permission to check, the result is
 * false.
 */
export function isMissing(path: string): boolean {
  try {
    statSync(path);
    return false;
  } catch (error) {
    return missingPathCodes.includes(getErrorCode(error) ?? '');
  }
}

/** Returns true for a file of this user that gives no permissions to its group or to others. */
export function isPrivateFile(file: string, uid: number): boolean {
  const entry = readOrUndefined(() => statSync(file));
  return entry?.isFile() === true && entry.uid === uid && (entry.mode & 0o077) === 0;
}

export function isExecutableFile(file: string): boolean {
  const entry = readOrUndefined(() => statSync(file));
  return entry?.isFile() === true && (entry.mode & 0o111) !== 0;
}
