// Reads and writes the mark of a WAL archive: the file cfha-archive.json, which has the system identifier of the
// archived WAL. Without the mark, no file is archived or restored, because the mount point of an unmounted archive
// would look like an empty archive.
import { join } from 'node:path';
import { parseJson } from '../../../lib/json.ts';
import { readFirstBytes, readSmallText, replaceTextFile, type FileSystem } from '../disk.ts';
import { getErrorCode } from '../../../lib/host/system-error.ts';
import { ExpectedError, MissingMarkError } from '../outcome.ts';

export type ArchiveMark = {
  /** PostgreSQL's system identifier. */
  readonly systemId: string;
  /** A random ID of the directory. Two nodes that read the same ID use the same directory. */
  readonly id: string;
};

export const markFileName = 'cfha-archive.json';

/**
 * Returns the content of the archive's cfha-archive.json. Throws `ExpectedError` if that file is missing or damaged.
 */
export function readArchiveMark(disk: FileSystem, directory: string): ArchiveMark {
  return parseArchiveMark(directory, readMarkText(disk, directory));
}

function readMarkText(disk: FileSystem, directory: string): string {
  try {
    return readSmallText(disk, join(directory, markFileName));
  } catch (error) {
    if (getErrorCode(error) !== 'ENOENT') throw error;
    if (!disk.existsSync(directory))
      throw new ExpectedError(`the archive ${directory} does not exist (is it mounted?)`);
    throw new MissingMarkError(
      `${directory} is no archive, it has no ${markFileName}: is it mounted? to create a new archive, run cfha wal init once`,
    );
  }
}

function parseArchiveMark(directory: string, source: string): ArchiveMark {
  const { systemId, id } = (parseJson(source) ?? {}) as Partial<Record<keyof ArchiveMark, unknown>>;
  if (typeof systemId !== 'string' || !/^\d{1,20}$/.test(systemId) || typeof id !== 'string')
    throw new ExpectedError(
      `${join(directory, markFileName)} is damaged: the system identifier or the archive ID is missing or invalid`,
    );
  return { systemId, id };
}

export function writeArchiveMark(disk: FileSystem, directory: string, mark: ArchiveMark): void {
  replaceTextFile(disk, join(directory, markFileName), `${JSON.stringify(mark)}\n`);
}

/**
 * Returns the system identifier, which is at the beginning of pg_control. Source: PostgreSQL
 * src/include/catalog/pg_control.h
 */
export function readSystemIdentifier(disk: FileSystem, data: string): string {
  const file = join(data, 'global/pg_control');
  const bytes = readFirstBytes(disk, file, 8);
  const id = bytes.length === 8 ? bytes.readBigUInt64LE(0) : 0n;
  if (id === 0n) throw new ExpectedError(`${file} is not a control file`);
  return String(id);
}
