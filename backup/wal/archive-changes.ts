// Changes a WAL archive for cfha wal prune and cfha wal init.
import { randomBytes } from 'node:crypto';
import { mkdirSync, statSync } from 'node:fs';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { timeOfDayMs } from '../../lib/host/clock.ts';
import { removeFile } from '../../lib/host/files/tree.ts';
import { nodeFileSystem, syncDirectory, unfinishedSuffix, replaceTextFile } from './disk.ts';
import { readArchivedHistory } from './archive-contents/lineage.ts';
import { listArchive, type WalFile } from './archive-contents/listing.ts';
import { readArchiveMark, readSystemIdentifier, writeArchiveMark, type ArchiveMark } from './archive-contents/mark.ts';
import type { ServerWalState } from './required-wal.ts';
import { readStandbyNotes, removeNoteFile, writeNoteFile } from './archive-contents/standby-notes.ts';
import { ExpectedError, MissingMarkError } from './outcome.ts';
import {
  formatWalPosition,
  lowestWalPosition,
  selectFilesToPrune,
  type RetentionLimits,
  type PruningDecision,
} from './prune/pruning.ts';
import { readLabelledSince, writeLabelledSince } from './archive-contents/backup-purpose.ts';
import { readBackupCatalog } from './archive-contents/backups.ts';

/**
 * The name of this node in the names of its own files in the archive, such as cfha-standby.NAME.json. The name only has
 * to be unique among the nodes, so the host name is used even if Pacemaker's node name differs.
 */
const nodeName = hostname();

/**
 * Writes this standby's note file into the archive. The primary reads the note before it prunes. The note has the LSN
 * from which this standby would need WAL after a restart.
 */
export function writeStandbyNote(directory: string, { restart, systemId }: ServerWalState): void {
  requireSameSystemId(directory, systemId);
  writeNoteFile(directory, { node: nodeName, from: restart, at: timeOfDayMs() });
}

/** Throws unless the directory is the archive of this database cluster. */
export function requireSameSystemId(directory: string, systemId: string): void {
  const mark = readArchiveMark(nodeFileSystem, directory);
  if (mark.systemId !== systemId)
    throw new ExpectedError(
      `${directory} is the archive of system ${mark.systemId}, but the server on this node has the system identifier ${systemId}`,
    );
}

/**
 * Returns the files that this primary may remove from the archive. Reading the file server's clock writes a file. So
 * `dryRun` uses this host's clock, and may name more files than a real run removes.
 */
export function planPruning(
  directory: string,
  server: ServerWalState,
  limits: RetentionLimits & { readonly dryRun?: boolean },
): PruningDecision {
  requireSameSystemId(directory, server.systemId);
  const found = {
    listing: listArchive(directory),
    catalog: readBackupCatalog(directory),
    history: readArchivedHistory(nodeFileSystem, directory, server.timeline),
    labelledSince: readLabelledSince(directory),
    server,
    notes: readStandbyNotes(directory),
    node: nodeName,
    nowMs: limits.dryRun === true ? timeOfDayMs() : readEarlierClockMs(directory),
  };
  return selectFilesToPrune(found, limits);
}

/**
 * Records in the archive of an earlier version of cfha that clones have a label from now on. Every base backup so far
 * has started at the server's last checkpoint or before.
 */
export function recordLabelledSince(directory: string, server: ServerWalState): void {
  if (readLabelledSince(directory) === undefined)
    writeLabelledSince(directory, formatWalPosition(server.restart, server));
}

/**
 * Returns the present time in ms since 1970, by the clock of the archive's file server or of this host, whichever is
 * earlier. So one clock that runs ahead cannot make pruning remove a file too soon.
 */
export function readEarlierClockMs(directory: string): number {
  const probe = join(directory, `.clock.${nodeName}${unfinishedSuffix}`);
  replaceTextFile(nodeFileSystem, probe, '');
  try {
    return Math.min(statSync(probe).mtimeMs, timeOfDayMs());
  } finally {
    removeFile(probe);
  }
}

/**
 * Removes files from the archive, the oldest first, so that an interruption leaves no gap in the WAL. `parts`: the
 * names of unfinished copies to remove. Also removes this node's cfha-standby.NAME.json, which retained WAL while this
 * node was a standby.
 */
export function removeArchivedFiles(directory: string, files: readonly WalFile[], parts: readonly string[]): void {
  for (const name of [...parts, ...files.map((file) => file.name)]) removeFile(join(directory, name));
  removeNoteFile(directory, nodeName);
  syncDirectory(nodeFileSystem, directory);
}

/**
 * Marks a directory as the archive of the database cluster in the data directory `data`. An existing mark
 * (cfha-archive.json) is only checked against that cluster's system identifier.
 */
export function initArchive(directory: string, data: string): { mark: ArchiveMark; made: boolean } {
  const { systemId, found } = inspectArchive(directory, data);
  if (found !== undefined) return { mark: found, made: false };
  mkdirSync(directory, { recursive: true, mode: 0o700 });
  const mark = { systemId, id: randomBytes(8).toString('hex') };
  if (listArchive(directory).files.length === 0) writeLabelledSince(directory, lowestWalPosition);
  writeArchiveMark(nodeFileSystem, directory, mark);
  syncDirectory(nodeFileSystem, directory);
  return { mark, made: true };
}

/**
 * Returns the system identifier of `data`, and the directory's mark. Throws if that is the mark of another database
 * cluster.
 */
export function inspectArchive(directory: string, data: string): { systemId: string; found: ArchiveMark | undefined } {
  const systemId = readSystemIdentifier(nodeFileSystem, data);
  const found = statSync(directory, { throwIfNoEntry: false }) && findExistingMark(directory);
  if (found !== undefined) requireSameSystemId(directory, systemId);
  return { systemId, found };
}

/** Returns the content of the directory's cfha-archive.json; undefined if the directory has no such file. */
function findExistingMark(directory: string): ArchiveMark | undefined {
  try {
    return readArchiveMark(nodeFileSystem, directory);
  } catch (error) {
    if (error instanceof MissingMarkError) return undefined;
    throw error;
  }
}
