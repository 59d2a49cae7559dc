// Moves the parts of a database which are outside its data directory: the tablespaces, and WAL behind a link. The
// functions run as the service user. A data directory is in one of two forms:
//
//               pg_tblspc/OID leads to    pg_wal
//   attached    LOCATION                  a link to the WAL volume, if the node has one
//   detached    LOCATION/SIDE             a directory; the link pg_wal.cfha-volume remembers the volume
//
// Only one data directory of a node is attached. Staged copies and former data are detached, each with a side directory
// of its own. Every function can be repeated after an interruption at any point. docs/decisions/0010.
import { basename, dirname } from 'node:path';
import {
  isLink,
  isPresent,
  leadsToDirectory,
  leadsToFile,
  makePrivateDirectory,
  movePath,
  placeLink,
  readLinkTarget,
  removeIfEmpty,
  removeTree,
} from '../../host/files/tree.ts';
import type { NodeTools } from '../../host/node-calls/call.ts';
import { OperationalError } from '../../host/processes/exec.ts';
import {
  listTablespaceLinks,
  listVersionDirectories,
  makeLocation,
  readLocation,
  readVersion,
  requireNoMount,
  requireReplaceable,
  requireUnused,
  stripSide,
} from './places.ts';
import { attachWal, detachWal, measureWal, requireWalRoom, setAside } from './wal-volume.ts';

/** Receives a note if files were in the way. */
type Say = NodeTools['say'];

/** Replaces a link in pg_tblspc atomically. The new link is made outside, where no server takes it for a tablespace. */
export function relink(link: string, target: string): void {
  const part = `${dirname(link)}.cfha-link`;
  placeLink(part, target);
  movePath(part, link);
}

/** Makes an empty LOCATION/SIDE, and LOCATION if it is missing. Returns the former. */
export function stageTablespace(location: string, side: string): string {
  const staged = `${location}/${side}`;
  makeLocation(location);
  removeTree(staged);
  makePrivateDirectory(staged);
  return staged;
}

/**
 * Moves each tablespace to LOCATION/SIDE, or to LOCATION if `side` is empty. Only the directory PG_<version>_<catalog>
 * is renamed, so LOCATION may be a mount point, and may hold the files of other versions.
 */
export function moveTablespaces(data: string, side: string, say: Say): void {
  for (const link of listTablespaceLinks(data)) {
    const from = readLinkTarget(link);
    const location = stripSide(from);
    const to = side === '' ? location : `${location}/${side}`;
    if (from === to || !leadsToDirectory(location)) continue;
    makePrivateDirectory(to);
    for (const files of listVersionDirectories(from, readVersion(data)).filter(leadsToDirectory)) {
      const place = `${to}/${basename(files)}`;
      clearPlace(place, location, say);
      movePath(files, place);
    }
    relink(link, to);
    if (from !== location) removeIfEmpty(from);
  }
}

/** The place may have the tablespace of a lost data directory. */
function clearPlace(place: string, location: string, say: Say): void {
  if (!isPresent(place)) return;
  requireUnused(place);
  removeIfEmpty(place);
  if (isPresent(place))
    say(
      `files that belong to no known data were moved to ${setAside(location, [place])}. Remove them if nothing needs them`,
    );
}

/** Throws if the copy cannot replace the data. Gives the copy the WAL volume of the data. */
export function prepareSwap(data: string, copy: string): void {
  requireReplaceable(data);
  requireReplaceable(copy);
  for (const link of listTablespaceLinks(copy)) {
    if (!leadsToDirectory(link))
      throw new OperationalError(`${readLinkTarget(link)}, a tablespace of ${copy}, is missing`);
    for (const files of listVersionDirectories(readLocation(link), readVersion(copy))) requireUnused(files, data);
  }
  if (!isLink(`${data}/pg_wal`)) return;
  const volume = readLinkTarget(`${data}/pg_wal`);
  const former = measureWal(volume);
  requireUnused(volume, data);
  requireWalRoom(former, copy);
  if (leadsToDirectory(`${copy}/pg_wal`)) requireWalRoom(measureWal(`${copy}/pg_wal`) - former, volume);
  placeLink(`${copy}/pg_wal.cfha-volume`, volume);
}

/** No server may find the directory meanwhile, so the caller renames the data away before. It may be missing. */
export function detach(directory: string, side: string, say: Say): void {
  if (!leadsToDirectory(directory)) return;
  moveTablespaces(directory, side, say);
  detachWal(directory);
}

/** No server may find the directory meanwhile, so the caller renames it into place afterwards. */
export function attach(directory: string, say: Say): void {
  moveTablespaces(directory, '', say);
  attachWal(directory, say);
}

/**
 * Removes the tablespaces of a detached directory. A tablespace that pg_upgrade has made is in LOCATION itself, and is
 * removed only if the data directory `data` has another version.
 */
export function discardTablespaces(directory: string, data?: string): void {
  requireNoMount(directory);
  for (const target of listTablespaceLinks(directory).map(readLinkTarget)) {
    if (target !== stripSide(target)) removeTree(target);
    else if (data !== undefined && leadsToFile(`${data}/PG_VERSION`) && readVersion(directory) !== readVersion(data))
      for (const files of listVersionDirectories(target, readVersion(directory))) {
        requireUnused(files);
        removeTree(files);
      }
  }
}

/** Removes a detached directory with its tablespaces. `data`: as for `discardTablespaces`. */
export function discardDirectory(directory: string, data?: string): void {
  discardTablespaces(directory, data);
  removeTree(directory);
}

/** Returns the path LOCATION/SIDE for each tablespace of attached data, whether it exists or not. */
export function listSides(data: string, side: string): readonly string[] {
  return listTablespaceLinks(data).map((link) => `${readLinkTarget(link)}/${side}`);
}
