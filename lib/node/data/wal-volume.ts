// Moves the WAL of a data directory from its volume into the directory, and back (volumes.ts). The WAL changes its file
// system, so it is copied and flushed before the original is removed. The names in the data directory show how far an
// interrupted run has come:
//
//   detach   pg_wal.cfha-part (the copy), pg_wal.cfha-emptying (the link), pg_wal.cfha-volume (the link, at the end)
//   attach   pg_wal.cfha-copied (the original). While the volume has the file cfha-filling, it has only partial copies.
import { basename } from 'node:path';
import {
  copyTree,
  createMark,
  flushPath,
  isLink,
  isPresent,
  leadsToDirectory,
  listMatching,
  makePrivateDirectory,
  makeUniqueDirectory,
  measureTree,
  movePath,
  readFreeBytes,
  readLinkTarget,
  readNames,
  removeTree,
} from '../../host/files/tree.ts';
import type { NodeTools } from '../../host/node-calls/call.ts';
import { OperationalError } from '../../host/processes/exec.ts';
import { megabyte } from '../../units/size.ts';
import { requireUnused } from './places.ts';

const walPattern = /^([0-9A-F]{24}(\..*)?|[0-9A-F]{8}\.history|archive_status|summaries)$/s;

/** Returns the paths of PostgreSQL's files, and leaves out other files of a volume. Throws if it is missing. */
export function listWal(directory: string): readonly string[] {
  return readNames(directory)
    .filter((name) => walPattern.test(name))
    .map((name) => `${directory}/${name}`);
}

/** Returns the bytes of PostgreSQL's files; 0 if the directory is missing. */
export function measureWal(directory: string): number {
  return listMatching(directory, walPattern).reduce((sum, path) => sum + measureTree(path), 0);
}

export function removeWal(directory: string): void {
  for (const path of listWal(directory)) removeTree(path);
  flushPath(directory);
}

function copyWal(from: string, to: string): void {
  for (const path of listWal(from)) copyTree(path, `${to}/${basename(path)}`);
  flushPath(to);
}

/** Throws unless a directory can take `bytes` more, and keep 16 MB. */
export function requireWalRoom(bytes: number, directory: string): void {
  const free = readFreeBytes(directory);
  if (free <= bytes + 16 * megabyte)
    throw new OperationalError(
      `the WAL needs ${Math.trunc(bytes / megabyte) + 16} MB more in ${directory}, but ${Math.trunc(free / megabyte)} MB are free. Make room there`,
    );
}

function finishWalLink(data: string): void {
  const wal = `${data}/pg_wal`;
  if (!isLink(`${wal}.cfha-volume`) || isPresent(wal)) return;
  removeTree(`${wal}.cfha-volume/cfha-filling`);
  removeTree(`${wal}.cfha-copied`);
  flushPath(`${wal}.cfha-volume`);
  movePath(`${wal}.cfha-volume`, wal);
}

export function detachWal(data: string): void {
  const wal = `${data}/pg_wal`;
  finishWalLink(data);
  if (isLink(wal)) {
    removeTree(`${wal}.cfha-part`);
    makePrivateDirectory(`${wal}.cfha-part`);
    copyWal(wal, `${wal}.cfha-part`);
    flushPath(data);
    movePath(wal, `${wal}.cfha-emptying`);
  }
  if (!isLink(`${wal}.cfha-emptying`)) return;
  if (!leadsToDirectory(wal)) movePath(`${wal}.cfha-part`, wal);
  flushPath(data); // an interrupted run may not have flushed its rename
  removeWal(`${wal}.cfha-emptying`);
  movePath(`${wal}.cfha-emptying`, `${wal}.cfha-volume`);
}

export function attachWal(data: string, say: NodeTools['say']): void {
  const wal = `${data}/pg_wal`;
  if (isLink(`${wal}.cfha-volume`) && leadsToDirectory(wal)) {
    const volume = readLinkTarget(`${wal}.cfha-volume`);
    requireUnused(volume);
    const unknown = isPresent(`${volume}/cfha-filling`) ? [] : listWal(volume);
    if (unknown.length > 0)
      say(`WAL that belongs to no known data was moved to ${setAside(volume, unknown)}. Remove it if nothing needs it`);
    createMark(`${volume}/cfha-filling`);
    removeWal(volume);
    copyWal(wal, volume);
    movePath(wal, `${wal}.cfha-copied`);
  }
  finishWalLink(data);
}

/** Keeps files that are in the way and belong to no known data. Returns their new directory, which is in `directory`. */
export function setAside(directory: string, paths: readonly string[]): string {
  const aside = makeUniqueDirectory(`${directory}/cfha-abandoned-`);
  for (const path of paths) movePath(path, `${aside}/${basename(path)}`);
  return aside;
}
