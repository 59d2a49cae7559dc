// Replaces a data directory by a copy of the primary's data (a base backup). All paths are in the parent of the data
// directory, on the same file system, so that a rename is enough.
import { lstatSync, readdirSync, readlinkSync, realpathSync, statfsSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { removeDirectoryTree } from '../../host/files/directories.ts';
import { exists, listDirectory, renameFile } from '../../host/files/disk.ts';
import type { User } from '../../host/identity.ts';
import { asServiceUser, isRootControlledPath } from '../../host/files/as-owner.ts';
import { findSwapObstacle, readStorage } from './layout.ts';

export type DataPaths = {
  /** The configured path of the data directory, which may be a symbolic link. */
  readonly configured: string;
  readonly data: string;
  /** The path of the unfinished copy. */
  readonly unfinished: string;
  /** The path of the complete copy, which is flushed to disk. */
  readonly complete: string;
  /** The path to which the former data directory is renamed. */
  readonly old: string;
};

/**
 * Returns the paths for a data directory. For a symbolic link, the paths are in the parent directory of the link's
 * target.
 */
export function buildDataPaths(pgdata: string): DataPaths {
  const data = exists(pgdata) ? realpathSync(pgdata) : resolveTarget(pgdata);
  return {
    configured: pgdata,
    data,
    unfinished: `${data}.cfpgsql-copying`,
    complete: `${data}.cfpgsql-new`,
    old: `${data}.cfpgsql-old`,
  };
}

/**
 * Returns the target of a symbolic link, even if the target does not exist. The target does not exist between the two
 * renames of `swapDataDirectory`.
 */
function resolveTarget(path: string): string {
  try {
    return resolve(dirname(path), readlinkSync(path));
  } catch (error) {
    if (!isFileSystemError(error)) throw error;
    return path;
  }
}

/**
 * Returns `empty` for an empty data directory, `incomplete` if it lacks PG_VERSION or pg_control, and otherwise
 * undefined. A missing directory also gives undefined: its data are not necessarily lost, because their volume may not
 * be mounted yet.
 */
export function classifyMissingData(pgdata: string): 'empty' | 'incomplete' | undefined {
  // A link to the node's WAL volume is no data.
  const isData = (name: string): boolean =>
    name !== 'lost+found' && !(name === 'pg_wal' && lstatSync(`${pgdata}/pg_wal`).isSymbolicLink());
  const names = listNames(pgdata)?.filter(isData);
  if (names === undefined) return undefined;
  if (names.length === 0) return 'empty';
  return exists(`${pgdata}/PG_VERSION`) && exists(`${pgdata}/global/pg_control`) ? undefined : 'incomplete';
}

function listNames(directory: string): readonly string[] | undefined {
  try {
    return readdirSync(directory);
  } catch (error) {
    if (!isFileSystemError(error)) throw error;
    return undefined;
  }
}

/**
 * The agent's monitor must get a result on a failing disk too. An unreadable directory never counts as empty, so no
 * clone replaces it.
 */
const isFileSystemError = (error: unknown): boolean => (error as NodeJS.ErrnoException).syscall !== undefined;

/**
 * Returns the free space in the parent of the data directory. `obstacle`: why a rename cannot replace the data
 * directory; undefined if a rename is possible.
 */
export function inspectDataDirectoryParent(pgdata: string): {
  readonly freeBytes: number;
  readonly obstacle: string | undefined;
} {
  const { data } = buildDataPaths(pgdata);
  const parent = dirname(data);
  const { bavail, bsize } = statfsSync(parent);
  return { freeBytes: bavail * bsize, obstacle: findSwapObstacle(readStorage(data)) };
}

/**
 * Renames the data directory, if it exists. If PGDATA.cfpgsql-old remains from an earlier replacement, it is not
 * overwritten, because it may have transactions that exist nowhere else. The present data directory then gets the path
 * `unfinished`, which `swapDataDirectory` removes.
 */
export function renameDataAway(paths: DataPaths, user: User): void {
  const { data, unfinished, old } = paths;
  const at = <T>(work: () => T): T => withDataPathRights(paths, user, work);
  if (!at(() => exists(data))) return;
  const target = at(() => exists(old)) ? unfinished : old;
  if (target !== old) removeDirectoryTree(target, user, at);
  at(() => renameFile(data, target));
}

/**
 * Replaces the data directory by the complete copy. If a call is interrupted between the two renames, the next call
 * completes the swap.
 */
export function swapDataDirectory(paths: DataPaths, user: User): void {
  const at = <T>(work: () => T): T => withDataPathRights(paths, user, work);
  renameDataAway(paths, user);
  at(() => renameFile(paths.complete, paths.data));
  removeDirectoryTree(paths.unfinished, user, at);
}

/** Returns true if a data directory, attached or detached (volumes.ts), has a tablespace or a WAL volume. */
export function hasVolumes(directory: string, user: User): boolean {
  const isWalLink = (name: string): boolean =>
    name.startsWith('pg_wal') && lstatSync(`${directory}/${name}`).isSymbolicLink();
  return asServiceUser(
    user,
    () => listDirectory(`${directory}/pg_tblspc`).length > 0 || listDirectory(directory).some(isWalLink),
  );
}

/**
 * Calls `work` as root if only root can change the path of the data directory. Otherwise `work` has the rights of the
 * service user, because that user could redirect a symbolic link in the path.
 */
export function withDataPathRights<T>(
  { configured, data }: Pick<DataPaths, 'configured' | 'data'>,
  user: User,
  work: () => T,
): T {
  return isRootControlledPath(configured) && isRootControlledPath(data) ? work() : asServiceUser(user, work);
}
