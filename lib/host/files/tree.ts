// Inspects, moves, copies and removes files and directories with the rights of this process, so never call these
// functions as root in another user's directory (docs/decisions/0019). A path need not be UTF-8 (lossless-text.ts).
import {
  accessSync,
  chmodSync,
  constants,
  copyFileSync,
  fsyncSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  readdirSync,
  readlinkSync,
  realpathSync,
  renameSync,
  rmdirSync,
  statfsSync,
  statSync,
  symlinkSync,
  unlinkSync,
  utimesSync,
  type Stats,
} from 'node:fs';
import { basename, dirname, isAbsolute, join, resolve } from 'node:path';
import { OperationalError } from '../processes/exec.ts';
import { missingPathCodes, unlessErrorIn } from '../system-error.ts';
import { readOrUndefined } from './bounded-read.ts';
import { useHandle } from './disk.ts';
import { decodeLosslessly, encodeLosslessly as raw } from './lossless-text.ts';

const asBytes = { encoding: 'buffer' } as const;

/** Follows no link. Returns undefined if the path is missing, and throws if that cannot be told. */
export const findEntry = (path: string): Stats | undefined =>
  unlessErrorIn(missingPathCodes, () => lstatSync(raw(path)));

/** Like `findEntry`, but follows links. */
export const findTarget = (path: string): Stats | undefined =>
  unlessErrorIn(missingPathCodes, () => statSync(raw(path)));

export const isLink = (path: string): boolean => findEntry(path)?.isSymbolicLink() === true;
export const isPresent = (path: string): boolean => findTarget(path) !== undefined;
export const leadsToDirectory = (path: string): boolean => findTarget(path)?.isDirectory() === true;
export const leadsToFile = (path: string): boolean => findTarget(path)?.isFile() === true;
export const isOwned = (path: string): boolean => findTarget(path)?.uid === process.geteuid?.();

/** Asks for the real user, so it does not work within `asServiceUser`. */
export function isWritable(path: string): boolean {
  const isAllowed = unlessErrorIn([...missingPathCodes, 'EACCES', 'EPERM', 'EROFS'], () => {
    accessSync(raw(path), constants.W_OK);
    return true;
  });
  return isAllowed === true;
}

/** Returns false also if one of the paths cannot be reached. */
export function isSameFile(...paths: readonly [string, string]): boolean {
  const [one, other] = paths.map((path) => readOrUndefined(() => statSync(raw(path), { bigint: true })));
  return one !== undefined && one.dev === other?.dev && one.ino === other.ino;
}

/** Returns the sorted names in a directory. Throws also if the directory is missing. */
export function readNames(directory: string): readonly string[] {
  return readdirSync(raw(directory), asBytes).map(decodeLosslessly).toSorted();
}

/** Returns the paths in a directory whose names match; none if there is no such directory. */
export function listMatching(directory: string, pattern: RegExp | string = ''): readonly string[] {
  const matches = (name: string): boolean =>
    typeof pattern === 'string' ? name.startsWith(pattern) : pattern.test(name);
  return (unlessErrorIn(missingPathCodes, () => readNames(directory)) ?? [])
    .filter(matches)
    .map((name) => `${directory}/${name}`);
}

export const readLink = (link: string): string => decodeLosslessly(readlinkSync(raw(link), asBytes));

/** Returns the absolute target of a link, without resolving further links. */
export function readLinkTarget(link: string): string {
  const target = readLink(link);
  return isAbsolute(target) ? resolve(target) : resolve(resolvePath(dirname(link)), target);
}

/** Returns the path with all links resolved, also if parts of it are missing. */
export function resolvePath(path: string): string {
  const real = unlessErrorIn([...missingPathCodes, 'EACCES'], () => realpathSync.native(raw(path), asBytes));
  if (real !== undefined) return decodeLosslessly(real);
  if (unlessErrorIn(['EACCES'], () => isLink(path)) === true) return resolvePath(readLinkTarget(path));
  return join(resolvePath(dirname(path)), basename(path));
}

/** Returns the directory itself, or the nearest one above it that this user can see. */
export function findNearestDirectory(path: string): string {
  return unlessErrorIn(['EACCES'], () => leadsToDirectory(path)) === true ? path : findNearestDirectory(dirname(path));
}

/** Returns the bytes that a user other than root may still write. */
export function readFreeBytes(directory: string): number {
  const { bavail, bsize } = statfsSync(raw(directory));
  return bavail * bsize;
}

/** Returns the bytes that files take on the disk. What vanishes meanwhile, or cannot be read, counts as nothing. */
export function measureTree(path: string): number {
  const skipped = [...missingPathCodes, 'EACCES'];
  const entry = unlessErrorIn(skipped, () => lstatSync(raw(path)));
  const names = entry?.isDirectory() === true ? (unlessErrorIn(skipped, () => readNames(path)) ?? []) : [];
  return names.reduce((sum, name) => sum + measureTree(`${path}/${name}`), (entry?.blocks ?? 0) * 512);
}

/** Flushes a file or a directory to the disk. */
export function flushPath(path: string, flags: number = constants.O_RDONLY): void {
  useHandle(path, openSync(raw(path), flags | constants.O_NONBLOCK | constants.O_NOCTTY, 0o600), fsyncSync);
}

/** Creates an empty file if it is missing, so that it survives a crash. */
export function createMark(file: string): void {
  flushPath(file, constants.O_WRONLY | constants.O_CREAT);
  flushPath(dirname(file));
}

export function changeMode(path: string, mode: number): void {
  chmodSync(raw(path), mode);
}

/** Renames within one file system, and flushes both directories. */
export function movePath(from: string, to: string): void {
  renameSync(raw(from), raw(to));
  for (const directory of new Set([dirname(to), dirname(from)])) flushPath(directory);
}

/** Like `movePath`, for any number of paths of one directory, which keep their names. */
export function moveInto(directory: string, paths: readonly string[]): void {
  for (const path of paths) renameSync(raw(path), raw(`${directory}/${basename(path)}`));
  for (const flushed of new Set([directory, ...paths.map((path) => dirname(path))])) flushPath(flushed);
}

/** Creates a directory and its missing parents, which only their owner may enter. An existing one stays as it is. */
export function makePrivateDirectory(directory: string): void {
  mkdirSync(raw(directory), { recursive: true, mode: 0o700 });
}

/** Creates a private directory whose name is the prefix and a random suffix. The types of Node.js lack a raw prefix. */
export function makeUniqueDirectory(prefix: string): string {
  return decodeLosslessly(mkdtempSync(raw(prefix) as unknown as string, asBytes));
}

/** Creates a link, in place of a link or file of that name. For a moment the path does not exist. */
export function placeLink(link: string, target: string): void {
  removeFile(link);
  symlinkSync(raw(target), raw(link));
  flushPath(dirname(link));
}

/** Removes a file or a link, if it exists. Throws for a directory. */
export function removeFile(path: string): void {
  unlessErrorIn(missingPathCodes, () => unlinkSync(raw(path)));
}

export function removeIfEmpty(directory: string): void {
  if (leadsToDirectory(directory) && readNames(directory).length === 0) rmdirSync(raw(directory));
}

/** Removes a path with all below it, if it exists. Follows no link, and throws at another file system. */
export function removeTree(path: string, device?: number): void {
  const entry = findEntry(path);
  if (entry?.isDirectory() !== true) return removeFile(path);
  if (entry.dev !== (device ?? entry.dev))
    throw new OperationalError(`${path} is on another file system, so it is not removed. Unmount it`);
  for (const name of readNames(path)) removeTree(`${path}/${name}`, entry.dev);
  rmdirSync(raw(path));
}

/** Like `removeTree`, but the directory itself stays. */
export function emptyDirectory(directory: string): void {
  const device = findTarget(directory)?.dev;
  for (const name of readNames(directory)) removeTree(`${directory}/${name}`, device);
}

/**
 * Copies files, links and directories with their modes and times, and flushes each copy. The caller flushes the
 * directory that has `to`.
 */
export function copyTree(from: string, to: string): void {
  const entry = lstatSync(raw(from));
  if (entry.isSymbolicLink()) return symlinkSync(raw(readLink(from)), raw(to));
  if (entry.isDirectory()) {
    mkdirSync(raw(to), 0o700);
    for (const name of readNames(from)) copyTree(`${from}/${name}`, `${to}/${name}`);
    chmodSync(raw(to), entry.mode & 0o7777);
  } else if (entry.isFile()) copyFileSync(raw(from), raw(to), constants.COPYFILE_EXCL | constants.COPYFILE_FICLONE);
  else throw new OperationalError(`${from} is not a regular file, so it cannot be copied. Move it away`);
  utimesSync(raw(to), entry.atime, entry.mtime);
  flushPath(to);
}
