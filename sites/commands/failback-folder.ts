// The directory on the first site that receives the second site's data for a failback. Only root can write there.
import { createHash } from 'node:crypto';
import {
  closeSync,
  constants,
  fstatSync,
  fsyncSync,
  lstatSync,
  openSync,
  renameSync,
  rmSync,
  statfsSync,
  writeSync,
} from 'node:fs';
import * as z from 'zod';
import { exists, makeDirectory, readText, syncDirectory, replaceFile } from '../../lib/host/files/disk.ts';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import { isRootControlledPath } from '../../lib/host/files/as-owner.ts';
import { parseJson } from '../../lib/json.ts';
import type { PairSpec } from '../config/schema.ts';

const backupDescriptionSchema = z.object({
  systemId: z.string().regex(/^\d{1,20}$/),
  bytes: z.number().int().min(0),
  sha256: z.string().regex(/^[0-9a-f]{64}$/),
});
/**
 * A backup of the second site's data. `bytes`: size of the unpacked data directory. `sha256`: checksum of the tar file.
 */
export type FailbackBackup = z.infer<typeof backupDescriptionSchema>;
export const parseBackupDescription = (text: string): FailbackBackup | undefined =>
  backupDescriptionSchema.safeParse(parseJson(text)).data;

/**
 * Returns the path of the backup for a failback. The file name is the one that administrators know from Red Hat's
 * script `pgsql-standby-release`, which cfha replaces.
 */
export const getBackupPath = ({ failback }: Pick<PairSpec, 'failback'>): string => `${failback.folder}/pgbackup.tar.gz`;

type FailbackSpec = Pick<PairSpec, 'failback'>;
const rootOwner = { uid: 0, gid: 0 };

/** Returns the description of the received backup; undefined if there is no complete backup. */
export function readBackupDescription(spec: FailbackSpec): FailbackBackup | undefined {
  const file = getBackupPath(spec);
  if (!exists(file) || !exists(`${file}.json`)) return undefined;
  for (const one of [file, `${file}.json`]) requireRootOnlyFile(one);
  return parseBackupDescription(readText(`${file}.json`) ?? '');
}

/** Opens the received backup for reading, and returns the file descriptor. */
export function openBackup(spec: FailbackSpec): number {
  const file = getBackupPath(spec);
  requireRootOnlyFile(file);
  return openSync(file, constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK);
}

/** Throws `OperationalError` if a user other than root could have written the file. */
function requireRootOnlyFile(file: string): void {
  const found = lstatSync(file);
  if (isRootControlledPath(file) && found.isFile() && found.uid === 0 && (found.mode & 0o022) === 0) return;
  throw new OperationalError(
    `${file} could have been changed by a user other than root (owner uid ${found.uid}, or a writable directory above it): nothing was changed`,
  );
}

export function removeBackup(spec: FailbackSpec): void {
  for (const end of ['.json', '', '.part']) rmSync(`${getBackupPath(spec)}${end}`, { force: true });
}

/**
 * Creates `failback.folder` if it is missing. Throws `OperationalError` if a backup of `bytes` does not fit there, or
 * if users other than root can write there.
 */
export function prepareBackupFolder(spec: FailbackSpec, bytes: number): void {
  const { folder } = spec.failback;
  try {
    if (!isRootControlledPath(`${folder}/file`))
      throw new Error('users other than root can write to it, or to a directory above it');
    makeDirectory(folder, { ...rootOwner, mode: 0o700 });
    closeSync(createPartFile(spec));
    rmSync(`${getBackupPath(spec)}.part`);
    const { bavail, bsize } = statfsSync(folder);
    if (bavail * bsize < bytes) throw new Error(`${bytes} bytes are needed there, ${bavail * bsize} are free`);
  } catch (error) {
    throw new OperationalError(
      `${folder} (failback.folder in global.yaml) cannot store the backup: ${error instanceof Error ? error.message : String(error)}`,
    );
  }
}

/**
 * Creates the file for an incoming backup, and opens it for writing. Removes a partial file of an interrupted transfer.
 * Writes one byte to test the disk; the backup overwrites that byte.
 */
function createPartFile(spec: FailbackSpec): number {
  const part = `${getBackupPath(spec)}.part`;
  rmSync(part, { force: true });
  const handle = openSync(
    part,
    constants.O_WRONLY | constants.O_CREAT | constants.O_EXCL | constants.O_NOFOLLOW,
    0o600,
  );
  writeSync(handle, 'x');
  fsyncSync(handle);
  return handle;
}

/**
 * Returns the largest accepted size of the tar file, in bytes: the size of the data, plus 20 % and 64 MB for tar
 * headers.
 */
const calculateMaxTarBytes = (bytes: number): number => Math.ceil(bytes * 1.2) + 64 * 1024 * 1024;

/** Writes an incoming backup to the disk. The file gets its final name only if its checksum equals `about.sha256`. */
export async function receiveBackup(
  spec: FailbackSpec,
  about: FailbackBackup,
  input: AsyncIterable<Buffer>,
): Promise<void> {
  prepareBackupFolder(spec, 0);
  const file = getBackupPath(spec);
  rmSync(`${file}.json`, { force: true });
  const handle = createPartFile(spec);
  try {
    const sha256 = await writeAndHash(handle, input, calculateMaxTarBytes(about.bytes));
    if (sha256 !== about.sha256) throw new OperationalError('the backup is incomplete or damaged');
    fsyncSync(handle);
  } catch (error) {
    rmSync(`${file}.part`, { force: true }); // a partial backup may have filled the disk
    throw error;
  } finally {
    closeSync(handle);
  }
  renameSync(`${file}.part`, file);
  syncDirectory(spec.failback.folder);
  replaceFile(`${file}.json`, `${JSON.stringify(about)}\n`, { ...rootOwner, mode: 0o600 });
}

async function writeAndHash(handle: number, input: AsyncIterable<Buffer>, maxBytes: number): Promise<string> {
  const hash = createHash('sha256');
  let done = 0;
  for await (const chunk of input) {
    if (done + chunk.length > maxBytes)
      throw new OperationalError(`the backup is larger than announced: it exceeds the limit of ${maxBytes} bytes`);
    hash.update(chunk);
    for (let written = 0; written < chunk.length;)
      written += writeSync(handle, chunk, written, chunk.length - written, done + written);
    done += chunk.length;
  }
  if (fstatSync(handle).size > done) throw new OperationalError('the received backup is empty');
  return hash.digest('hex');
}
