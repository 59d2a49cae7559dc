// Implements restore_command: copies one file from the WAL archive, atomically.
// https://www.postgresql.org/docs/current/runtime-config-wal.html#GUC-RESTORE-COMMAND
import { join } from 'node:path';
import { parseWalHeader, walHeaderBytes } from '../../lib/postgres/wal/wal-header.ts';
import { parseWalName, type WalName } from '../../lib/postgres/wal/wal-names.ts';
import { readFirstBytes, cleanUp, unfinishedSuffix, type FileSystem } from './disk.ts';
import { readArchiveMark } from './archive-contents/mark.ts';
import { copyStoredFile } from './archive-contents/stored-file.ts';
import { findReasonToWithhold, type RequestingServer } from './archive-contents/histories.ts';
import { getErrorCode } from '../../lib/host/system-error.ts';
import { ExpectedError, formatError, type WalOutcome } from './outcome.ts';

export type RestoreRequest = {
  /** The name of the requested file, PostgreSQL's %f. */
  readonly name: string;
  /** The path of the copy, PostgreSQL's %p. */
  readonly path: string;
  readonly directory: string;
  /** True if the caller is a standby. A standby calls restore_command again after a failure. */
  readonly standby: boolean;
  /**
   * The standby that requests the file; undefined for a point-in-time recovery, whose timeline an administrator
   * chooses.
   */
  readonly requester?: RequestingServer | undefined;
  /**
   * The system identifier that the file must have. The default comes from the archive's cfha-archive.json; the restore
   * then fails if that file is missing.
   */
  readonly systemId?: string | undefined;
};

/**
 * Returns the exit code after an error. For PostgreSQL, a code up to 125 means that the archive has no more files, and
 * a higher code stops the server. A standby must not stop: it can stream the WAL from its primary, and calls
 * restore_command again within seconds. A point-in-time recovery must stop: otherwise it would end at the unreadable
 * file and become a primary without the remaining WAL.
 */
export const selectErrorExitCode = (standby: boolean): number => (standby ? 1 : 255);

/**
 * Copies a file from the archive. Returns exit code 0 if the copy is complete, and 1 without a message if the archive
 * lacks the file.
 */
export function restoreFile(request: RestoreRequest, disk: FileSystem): WalOutcome {
  try {
    return { code: copyAndVerifyFile(request, disk) ? 0 : 1 };
  } catch (error) {
    return { code: selectErrorExitCode(request.standby), says: `${request.name}: ${formatError(error)}` };
  }
}

/**
 * Returns false if the archive lacks the file. Throws if the file is damaged, belongs to another cluster, or must not
 * be restored.
 */
function copyAndVerifyFile(request: RestoreRequest, disk: FileSystem): boolean {
  const { name, path, directory, requester } = request;
  const named = parseWalName(name);
  if (named === undefined) throw new ExpectedError(`${name} is not the name of a WAL file`);
  const source = join(directory, name);
  const { systemId = readArchiveMark(disk, directory).systemId } = request;
  const part = `${path}${unfinishedSuffix}`;
  try {
    // The copy needs no fsync, because PostgreSQL syncs each restored file that it keeps in pg_wal (durable_rename).
    const bytes = copyFromArchive(disk, source, part);
    if (bytes === undefined) return false;
    const reason =
      named.kind === 'history' && requester && findReasonToWithhold(named.timeline, requester, { disk, directory });
    if (typeof reason === 'string')
      throw new ExpectedError(
        `the file in ${directory} is withheld from this standby: ${reason}. Another server with the same system identifier has archived the file. Move it out of the archive`,
      );
    verifyRestoredCopy(disk, { file: part, source, bytes, named, systemId });
    disk.renameSync(part, path);
    return true;
  } catch (error) {
    cleanUp(() => disk.unlinkSync(part));
    throw error;
  }
}

/** Copies a file and returns its size; undefined if the archive lacks the file. */
function copyFromArchive(disk: FileSystem, from: string, to: string): number | undefined {
  try {
    return copyStoredFile(disk, { from, to, flags: 'w', sync: false });
  } catch (error) {
    if (getErrorCode(error) === 'ENOENT' && (error as NodeJS.ErrnoException).path === from) return undefined;
    throw error;
  }
}

type RestoredCopy = { file: string; source: string; bytes: number; named: WalName; systemId: string };

function verifyRestoredCopy(disk: FileSystem, { file, source, bytes, named, systemId }: RestoredCopy): void {
  if (named.kind !== 'segment' && named.kind !== 'partial') return;
  const header = parseWalHeader(readFirstBytes(disk, file, walHeaderBytes));
  if (header === undefined) throw new ExpectedError(`${source} is not a WAL segment (${bytes} bytes)`);
  if (bytes !== header.segmentBytes)
    throw new ExpectedError(`${source} has ${bytes} bytes instead of the ${header.segmentBytes} of a WAL segment`);
  if (header.systemId !== systemId)
    throw new ExpectedError(
      `${source} is WAL of system ${header.systemId}, but the archive belongs to system ${systemId}`,
    );
}
