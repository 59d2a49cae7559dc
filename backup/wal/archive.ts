// Implements archive_command: copies one file into the WAL archive, atomically, and never overwrites an existing file.
// https://www.postgresql.org/docs/current/continuous-archiving.html#BACKUP-ARCHIVING-WAL
import { join } from 'node:path';
import { formatLsn } from '../../lib/postgres/wal/lsn.ts';
import { parseWalHeader, walHeaderBytes, type WalHeader } from '../../lib/postgres/wal/wal-header.ts';
import { parseWalName, type WalName } from '../../lib/postgres/wal/wal-names.ts';
import type { Compression } from '../../meta/wal/archive.ts';
import {
  copyBytes,
  readFirstBytes,
  cleanUp,
  readFileSize,
  syncFile,
  unfinishedSuffix,
  writeBytes,
  type FileSystem,
} from './disk.ts';
import { readArchiveMark, readSystemIdentifier } from './archive-contents/mark.ts';
import { compareWithStoredFile, compressSegment, DamagedFileError } from './archive-contents/stored-file.ts';
import { queueInheritedSegments } from './inherited-segments.ts';
import { getErrorCode } from '../../lib/host/system-error.ts';
import { ExpectedError, formatError, type WalOutcome } from './outcome.ts';

export type ArchiveCommandArguments = {
  /** The path of the file, PostgreSQL's %p. */
  readonly path: string;
  /** The name of the file in the archive, PostgreSQL's %f. */
  readonly name: string;
  readonly directory: string;
  /**
   * The host name and pid of the caller. The name of the temporary copy contains this value, so that two callers do not
   * use the same file.
   */
  readonly writer: string;
  /** Applies only to segments. */
  readonly compression?: Compression | undefined;
};

/**
 * Copies a file into the archive. Returns exit code 0 if the file is in the archive and has been flushed with fsync.
 * After exit code 1, PostgreSQL retains the file and tries again.
 */
export function archiveFile(request: ArchiveCommandArguments, disk: FileSystem): WalOutcome {
  try {
    const named = parseWalName(request.name);
    if (named === undefined) throw new ExpectedError(`${request.name} is not the name of a WAL file`);
    const warning =
      named.kind === 'history' ? queueInheritedSegments(request.path, request.directory, disk) : undefined;
    placeInArchive(request, readAndVerifyHeader(request, named, disk), disk);
    return warning === undefined ? { code: 0 } : { code: 0, says: `${request.name}: ${warning}` };
  } catch (error) {
    // The error of a failed write or fsync has no path, so the message names the archive.
    const where = getErrorCode(error) === undefined ? '' : `the copy to ${request.directory} failed: `;
    return { code: 1, says: `${request.name}: ${where}${formatError(error)}` };
  }
}

/**
 * Returns the header of a WAL segment; undefined for a timeline history file or a backup history file (NAME.backup).
 * Throws `ExpectedError` if the file and the archive have different system identifiers.
 */
function readAndVerifyHeader(
  { path, directory }: ArchiveCommandArguments,
  { kind }: WalName,
  disk: FileSystem,
): WalHeader | undefined {
  const mark = readArchiveMark(disk, directory);
  const refuse = (systemId: string): ExpectedError =>
    new ExpectedError(
      `${directory} is the archive of system ${mark.systemId}, but this file is WAL of system ${systemId}: give each database cluster its own archive directory`,
    );
  if (kind !== 'segment' && kind !== 'partial') {
    const systemId = findSystemOfWalFile(path, disk) ?? mark.systemId;
    if (systemId !== mark.systemId) throw refuse(systemId);
    return undefined;
  }
  const header = parseWalHeader(readFirstBytes(disk, path, walHeaderBytes));
  if (header === undefined) throw new ExpectedError(`${path} has no header of a WAL segment`);
  if (header.systemId !== mark.systemId) throw refuse(header.systemId);
  const bytes = readFileSize(disk, path);
  if (bytes !== header.segmentBytes)
    throw new ExpectedError(`${path} has ${bytes} bytes instead of the ${header.segmentBytes} of a WAL segment`);
  return header;
}

/** A history file has no header, so its data directory tells. Returns undefined for a file outside a data directory. */
function findSystemOfWalFile(path: string, disk: FileSystem): string | undefined {
  const data = join(path, '../..');
  return disk.existsSync(join(data, 'global/pg_control')) ? readSystemIdentifier(disk, data) : undefined;
}

/**
 * Copies the file under a temporary name, then links the copy to its final name. If the archive has the file already,
 * only flushes it.
 */
function placeInArchive(request: ArchiveCommandArguments, header: WalHeader | undefined, disk: FileSystem): void {
  const { name, directory, writer } = request;
  const target = join(directory, name);
  if (isArchivedAlready(request, header, disk)) return syncFile(disk, target, directory);
  const part = join(directory, `.${name}.${writer}${unfinishedSuffix}`);
  try {
    writeCopy({ ...request, part }, header, disk);
    // The target file may exist by now. Either another process has archived it meanwhile, or the NFS client has
    // repeated a link request whose answer was lost.
    if (!linkUnlessTargetExists(disk, part, target) && !isArchivedAlready(request, header, disk))
      throw new ExpectedError(`another process removed the file from ${directory} during the copy`);
  } finally {
    cleanUp(() => disk.unlinkSync(part));
  }
  syncFile(disk, target, directory);
}

function writeCopy(
  { path, compression, part }: ArchiveCommandArguments & { readonly part: string },
  header: WalHeader | undefined,
  disk: FileSystem,
): void {
  const target = { to: part, flags: 'wx', sync: true };
  const compressed =
    compression === 'zstd' && header !== undefined
      ? compressSegment(readFirstBytes(disk, path, header.segmentBytes))
      : undefined;
  if (compressed === undefined) return void copyBytes(disk, { ...target, from: path });
  writeBytes(disk, compressed, target);
}

/**
 * Creates the hard link `to`. Returns false if that name exists. A link is used because rename(2) would replace an
 * existing file.
 */
function linkUnlessTargetExists(disk: FileSystem, from: string, to: string): boolean {
  try {
    disk.linkSync(from, to);
    return true;
  } catch (error) {
    if (getErrorCode(error) === 'EEXIST') return false;
    if (['EPERM', 'ENOSYS', 'EOPNOTSUPP', 'ENOTSUP', 'EMLINK'].includes(getErrorCode(error) ?? ''))
      throw new ExpectedError(
        `the archive’s file system has no hard links (${getErrorCode(error) ?? ''}), and without them a file could be overwritten`,
      );
    throw error;
  }
}

/**
 * Returns true if the archive already has this file with the same content. That happens if an earlier call was killed
 * before PostgreSQL received its result. Throws `ExpectedError` if the content differs, except for a partial segment.
 */
function isArchivedAlready(
  { path, name, directory }: ArchiveCommandArguments,
  header: WalHeader | undefined,
  disk: FileSystem,
): boolean {
  const target = join(directory, name);
  const found = compareFiles(disk, path, target);
  if (found === 'absent') return false;
  if (found === 'alike') return true;
  const { at, sizes } = found;
  const [ours, theirs] = sizes;
  if (theirs < ours && at === theirs)
    throw new ExpectedError(
      `${target} exists and has only the first ${theirs} of its ${ours} bytes: an interrupted copy by another program. Remove that file`,
    );
  // If two standbys are promoted within the same segment, their partial segments have the same name and different
  // content. The second of these files counts as archived, although it is not copied. Recovery never reads a partial
  // segment, and the first segment of the new timeline has the same WAL. A refusal would block the archiving of all
  // later files.
  if (name.endsWith('.partial')) return true;
  const where = header === undefined ? `from byte ${at} on` : `from ${formatLsn(header.address + BigInt(at))} on`;
  const bytes = ours === theirs ? '' : ` (${theirs} bytes there, ${ours} here)`;
  throw new ExpectedError(
    `${target} exists and differs ${where}${bytes}: two servers have written it. Nothing was overwritten; find out which server is the primary`,
  );
}

function compareFiles(disk: FileSystem, path: string, target: string) {
  try {
    return compareWithStoredFile(disk, path, target) ?? 'alike';
  } catch (error) {
    if (getErrorCode(error) === 'ENOENT' && (error as NodeJS.ErrnoException).path === target) return 'absent';
    if (error instanceof DamagedFileError)
      throw new ExpectedError(`${error.message}. Move that file out of the archive`);
    throw error;
  }
}
