// Lists the files of a WAL archive.
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { parseWalName, type WalName } from '../../lib/postgres/wal/wal-names.ts';
import { unfinishedSuffix } from '../disk.ts';
import { getErrorCode } from '../outcome.ts';
import { readTextIfSmall } from '../../lib/host/files/bounded-read.ts';
import { discardedBackupLabel } from '../../lib/postgres/data/base-backup.ts';

export type WalFile = {
  readonly name: string;
  readonly bytes: number;
  /** The time when the file was archived, in ms since 1970. */
  readonly at: number;
  readonly wal: WalName;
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
    const stat = readFileStat(join(directory, name));
    return stat?.isFile() === true ? [{ name, wal, bytes: stat.size, at: stat.mtimeMs }] : [];
  });
  const files = found.flatMap(({ wal, ...file }) =>
    wal === undefined || isDiscardedBackup(join(directory, file.name), wal) ? [] : [{ ...file, wal }],
  );
  return { files: files.sort(compareWalPositions), parts: found.filter(({ wal }) => wal === undefined) };
}

/**
 * Returns true for the backup history file (NAME.backup) of a base backup that `cfha scan` took only to check the data, and then discarded.
 * The listing omits that file. Otherwise pruning would treat the discarded backup as the newest one, and remove the WAL of a real backup.
 */
function isDiscardedBackup(path: string, { kind }: WalName): boolean {
  return kind === 'backup' && readTextIfSmall(path, 4096)?.includes(`\nLABEL: ${discardedBackupLabel}\n`) === true;
}

function isUnfinishedCopy(name: string): boolean {
  return name.startsWith('.') && name.endsWith(unfinishedSuffix);
}

/** Returns the stat(2) result of a file; undefined if the file was removed after the directory was listed. */
function readFileStat(path: string) {
  try {
    return statSync(path);
  } catch (error) {
    if (getErrorCode(error) === 'ENOENT') return undefined;
    throw error;
  }
}

/** Returns the WAL position in a file's name, which is the sort key. History files come first. */
export function getWalPosition({ wal }: WalFile): string {
  return wal.kind === 'history' ? '' : wal.place;
}

function compareWalPositions(a: WalFile, b: WalFile): number {
  const [one, other] = [`${getWalPosition(a)} ${a.name}`, `${getWalPosition(b)} ${b.name}`];
  return one < other ? -1 : 1;
}

/** Returns true for files with WAL: segments, and the partial last segment of an abandoned timeline. */
export function isSegmentFile({ wal: { kind } }: WalFile): boolean {
  return kind === 'segment' || kind === 'partial';
}
