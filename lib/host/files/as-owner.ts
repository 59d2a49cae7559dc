// Accesses files below a directory that another user can write (docs/decisions/0019). That user can change the
// directory between any two system calls. A path may then lead to a file that root owns, to a named pipe, or to no
// file. So checking the path before the access proves nothing. Instead, root accesses the file with only the rights of
// the user who owns the directory.
import { lstatSync, readlinkSync, realpathSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { listGroups, type User } from '../identity.ts';

const maxLinks = 40; // the same limit as the kernel's: https://man7.org/linux/man-pages/man7/path_resolution.7.html

/**
 * Returns true if only root can change which file the path leads to. Root must own each directory above the path, and
 * these directories must not be writable by group or others. A missing directory counts like its nearest existing
 * ancestor, in which it would be created.
 */
export function isRootControlledPath(path: string): boolean {
  return isRootControlledDirectory(dirname(resolve(path)), maxLinks);
}

/**
 * Returns true if only root can change the directory and its ancestors. The ancestors are checked first, starting at
 * `/`. So a symbolic link is followed only if it is in a directory that only root can change. `links`: how many more
 * links may be followed.
 */
function isRootControlledDirectory(directory: string, links: number): boolean {
  if (directory !== '/' && !isRootControlledDirectory(dirname(directory), links)) return false;
  const entry = lstatSync(directory, { throwIfNoEntry: false });
  if (entry === undefined) return true;
  if (entry.isSymbolicLink()) {
    if (links === 0) return false;
    return isRootControlledDirectory(resolve(dirname(directory), readlinkSync(directory)), links - 1);
  }
  return entry.isDirectory() && entry.uid === 0 && (entry.mode & 0o022) === 0;
}

/**
 * Sets the effective uid, the effective gid and the groups to those of the user, then calls `work`. Returns the result
 * of `work`, and throws its exceptions. `work` must be synchronous: code after an `await` would run as root again. No
 * child process is needed, because the kernel checks every file access against the effective identity. The real uid
 * remains root's, so the user can neither signal nor trace this process meanwhile.
 * https://man7.org/linux/man-pages/man7/credentials.7.html
 */
export function asServiceUser<T>(user: User, work: () => T): T {
  if (process.geteuid?.() !== 0 || user.uid === 0) return expectSynchronousResult(work());
  const groups = process.getgroups?.() ?? [];
  try {
    setEffectiveIdentity(user, listCachedGroups(user));
    return expectSynchronousResult(work());
  } finally {
    process.seteuid?.(0);
    setEffectiveIdentity({ uid: 0, gid: 0 }, groups);
  }
}

/**
 * Like `asServiceUser`, but for the rest of the process's life, and so for asynchronous calls too. The process can
 * still start a program as root, with the option `as`.
 */
export function stayServiceUser(user: User): void {
  setEffectiveIdentity(user, listCachedGroups(user));
}

/**
 * Sets the groups, the effective gid and the effective uid. The uid comes last, because only root may set the other
 * two.
 */
function setEffectiveIdentity({ uid, gid }: Pick<User, 'uid' | 'gid'>, groups: readonly number[]): void {
  process.setgroups?.([...groups]);
  process.setegid?.(gid);
  process.seteuid?.(uid);
}

/**
 * Calls `work` as root if only root can change the path, otherwise with the rights of the user. Only the directories
 * above the path are checked, even if the path itself is a directory.
 */
export function asPathOwner<T>(path: string, user: User, work: () => T): T {
  return isRootControlledPath(path) ? expectSynchronousResult(work()) : asServiceUser(user, work);
}

/**
 * Like `asPathOwner`, but also checks the target of a symbolic link. `work` runs as root only if no other user can
 * change the path or its target.
 */
export function asTargetOwner<T>(path: string, user: User, work: () => T): T {
  const isRootOnly = isRootControlledPath(path) && isRootControlledPath(resolveTarget(path));
  return isRootOnly ? expectSynchronousResult(work()) : asServiceUser(user, work);
}

function resolveTarget(path: string): string {
  try {
    return realpathSync(path);
  } catch {
    return path;
  }
}

const cachedGroups = new WeakMap<User, readonly number[]>();

/** Returns the groups of a user. /etc/group may be long, so the groups are cached for each `User` object. */
function listCachedGroups(user: User): readonly number[] {
  return cachedGroups.getOrInsertComputed(user, listGroups);
}

function expectSynchronousResult<T>(result: T): T {
  if (result instanceof Promise) throw new TypeError('a function that runs as another user must be synchronous');
  return result;
}

/**
 * Throws if this process is root, and another user can change which file the path leads to. With its own rights, root
 * must write only where no other user can change the path.
 */
export function expectRootControlledPath(path: string): void {
  if (process.geteuid?.() !== 0 || isRootControlledPath(path)) return;
  throw new Error(
    `${path} is in a directory that other users than root can change, so cfha does not write there as root`,
  );
}

/** Returns true for a file that only root can change or replace, so that root may execute it. */
export function isRootControlledFile(path: string): boolean {
  const target = resolveTarget(path);
  const file = lstatSync(target, { throwIfNoEntry: false });
  return file?.uid === 0 && (file.mode & 0o022) === 0 && isRootControlledPath(path) && isRootControlledPath(target);
}
