// Lists the files of a WAL archive.
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import type { Lsn } from '../../../lib/postgres/wal/lsn.ts';
import { isSegmentSize } from '../../../lib/postgres/wal/wal-header.ts';
import { parseWalName, type WalName } from '../../../lib/postgres/wal/wal-names.ts';
import { nodeFileSystem, unfinishedSuffix } from '../disk.ts';
import { unlessErrorIn } from '../../../lib/host/system-error.ts';
import { readBackupHistoryFile, type BackupPurpose } from './backup-purpose.ts';
import { inspectCompressed, type CompressedSegment } from './stored-file.ts';

export type WalFile = {
  readonly name: string;
  /** The size on the archive's disk. */
  readonly bytes: number;
  readonly compressed?: CompressedSegment;
  /** The time when the file was archived, in ms since 1970. */
  readonly at: number;
  readonly wal: WalName;
  /** Only for a backup history file (NAME.backup). */
  readonly purpose?: Exclude<BackupPurpose, 'copy'>;
  /** The LSN at which that backup has ended. */
  readonly end?: Lsn | undefined;
};

export type ArchiveListing = {
  /** WAL files, sorted by their position in the WAL, then by name. */
  readonly files: readonly WalFile[];
  /** Unfinished copies, with the time of their last write in ms since 1970. */
  readonly parts: readonly { readonly name: string; readonly at: number }[];
};

export function listArchive(directory: string): ArchiveListing {
  const found = readdirSync(directory).flatMap((name) => {
    const wal = parseWalName(name);
    if (wal === undefined && !isUnfinishedCopy(name)) return [];
    const stat = statSync(join(directory, name), { throwIfNoEntry: false });
    return stat?.isFile() === true ? [{ name, wal, bytes: stat.size, at: stat.mtimeMs }] : [];
  });
  const files = found.flatMap(({ wal, ...file }) => (wal === undefined ? [] : addDetails(directory, { ...file, wal })));
  return { files: files.sort(compareWalPositions), parts: found.filter(({ wal }) => wal === undefined) };
}

function addDetails(directory: string, file: WalFile): WalFile | [] {
  if (file.wal.kind === 'backup') return addPurpose(directory, file);
  if (!isSegmentFile(file) || isSegmentSize(file.bytes)) return file;
  // A file that was removed meanwhile, or that this user may not read, counts as no whole segment.
  const path = join(directory, file.name);
  const compressed = unlessErrorIn(['ENOENT', 'EACCES'], () => inspectCompressed(nodeFileSystem, path));
  return compressed === undefined ? file : { ...file, compressed };
}

/**
 * Adds the purpose to a backup history file. Omits the file of a copy that is no backup, so that nothing counts it as
 * one.
 */
function addPurpose(directory: string, file: WalFile): WalFile | [] {
  const { purpose, end } = readBackupHistoryFile(join(directory, file.name));
  return purpose === 'copy' ? [] : { ...file, purpose, end };
}

function isUnfinishedCopy(name: string): boolean {
  return name.startsWith('.') && name.endsWith(unfinishedSuffix);
}

/** Returns the WAL position in a file's name, which is the sort key. History files come first. */
export function getWalPosition({ wal }: WalFile): string {
  return wal.kind === 'history' ? '' : wal.place;
}

function compareWalPositions(a: WalFile, b: WalFile): number {
  const one = `${getWalPosition(a)} ${a.name}`;
  const other = `${getWalPosition(b)} ${b.name}`;
  return one < other ? -1 : 1;
}

/** Returns true for files with WAL: segments, and the partial last segment of an abandoned timeline. */
export function isSegmentFile({ wal: { kind } }: WalFile): boolean {
  return kind === 'segment' || kind === 'partial';
}

/** Returns true if a file has the size of a whole segment. Only a reader of the content finds other damage. */
export function hasWholeSegment({ bytes, compressed }: WalFile, segmentBytes: number): boolean {
  if (compressed === undefined) return bytes === segmentBytes;
  return bytes === compressed.fileBytes && compressed.header.segmentBytes === segmentBytes;
}
