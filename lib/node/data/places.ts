// Checks the places of a database before its directories are moved. The functions run as the service user, and throw
// `OperationalError`.
import { readFileSync } from 'node:fs';
import { userInfo } from 'node:os';
import { basename, dirname, isAbsolute } from 'node:path';
import { readFirstLine, readOrUndefined } from '../../host/files/bounded-read.ts';
import { decodeLosslessly } from '../../host/files/lossless-text.ts';
import {
  isLink,
  isOwned,
  isSameFile,
  leadsToDirectory,
  leadsToFile,
  listMatching,
  makePrivateDirectory,
  readLink,
  readLinkTarget,
  resolvePath,
} from '../../host/files/tree.ts';
import { OperationalError } from '../../host/processes/exec.ts';
import { listPids } from '../../host/processes/processes.ts';
import { parseMountTable } from '../../host/storage/mount-table.ts';
import { findMountObstacle, findSwapObstacle, isWithin, readStorage } from '../../postgres/data/layout.ts';

export const getUserName = (): string => userInfo().username;

/** Returns the content of PG_VERSION; `none` if a directory has no such file. */
export function readVersion(data: string): string {
  const file = `${data}/PG_VERSION`;
  const version = leadsToFile(file) ? readFirstLine(file, 8) : 'none';
  if (version === undefined) throw new OperationalError(`${file} cannot be read`);
  return version;
}

/** Returns the paths of the links in pg_tblspc. */
export function listTablespaceLinks(data: string): readonly string[] {
  return listMatching(`${data}/pg_tblspc`, /^\d/).filter(isLink);
}

/** Returns the paths LOCATION/PG_<version>_<catalog>, in which PostgreSQL keeps the files of a tablespace. */
export function listVersionDirectories(location: string, version?: string): readonly string[] {
  return listMatching(location, version === undefined ? 'PG_' : `PG_${version}_`);
}

const sidePattern = /^cfha-(next|former|copying|old|displaced|rewinding|abandoned-.*)$/s;

/** Returns LOCATION for LOCATION/SIDE (volumes.ts), and any other path unchanged. */
export const stripSide = (path: string): string => (sidePattern.test(basename(path)) ? dirname(path) : path);

/** Returns the location of a tablespace, whether its data directory is attached or detached. */
export const readLocation = (link: string): string => stripSide(readLinkTarget(link));

function findMountWithin(directory: string): string | undefined {
  const top = resolvePath(directory);
  const mounts = parseMountTable(decodeLosslessly(readFileSync('/proc/self/mountinfo')));
  return findMountObstacle(top, mounts.find(({ point }) => isWithin(point, top))?.point);
}

/** Throws if a mount point is at or below the directory. */
export function requireNoMount(directory: string): void {
  const obstacle = findMountWithin(directory);
  if (obstacle !== undefined) throw new OperationalError(obstacle);
}

/** Like `findSwapObstacle`, but also finds the mount points in a tablespace whose location has links in its path. */
export function findReplacementObstacle(data: string): string | undefined {
  return (
    findSwapObstacle(readStorage(resolvePath(data))) ??
    listTablespaceLinks(data)
      .flatMap((link) => listVersionDirectories(link))
      .map(findMountWithin)
      .find((obstacle) => obstacle !== undefined)
  );
}

export function requireReplaceable(data: string): void {
  const obstacle = findReplacementObstacle(data);
  if (obstacle !== undefined) throw new OperationalError(obstacle);
}

/** Throws if a running server, other than that of the directory `own`, has its WAL or a tablespace in `path`. */
export function requireUnused(path: string, own = ''): void {
  for (const pid of listPids()) {
    const server = `/proc/${pid}/cwd`;
    // Another user's process cannot be inspected, and any process may end meanwhile.
    if (readOrUndefined(() => leadsToFile(`${server}/postmaster.pid`)) !== true || isSameFile(server, own)) continue;
    if (listUsedDirectories(pid).some((used) => isSameFile(used, path)))
      throw new OperationalError(
        `${path} belongs to the running server in ${readLink(server)}. Two servers on one host cannot share it`,
      );
  }
}

/** Follows the links from the server's root, because a confined server has other directories at the same paths. */
function listUsedDirectories(pid: number): readonly string[] {
  const server = `/proc/${pid}/cwd`;
  const version = readFirstLine(`${server}/PG_VERSION`, 8);
  if (version === undefined) return [];
  return [`${server}/pg_wal`, ...(readOrUndefined(() => listMatching(`${server}/pg_tblspc`)) ?? [])].flatMap((link) => {
    const target = readOrUndefined(() => readLink(link)) ?? '';
    const used = isAbsolute(target) ? `/proc/${pid}/root${target}` : link;
    return [used, ...(readOrUndefined(() => listVersionDirectories(used, version)) ?? [])];
  });
}

/** Creates the directory of a tablespace if it is missing. Throws unless it then belongs to this user. */
export function makeLocation(location: string): void {
  try {
    if (!leadsToDirectory(location)) makePrivateDirectory(location);
  } catch (cause) {
    throw new OperationalError(
      `the directory ${location} of a tablespace is missing. Create it for the user ${getUserName()}`,
      { cause },
    );
  }
  if (!isOwned(location))
    throw new OperationalError(`the directory ${location} of a tablespace must belong to the user ${getUserName()}`);
}
