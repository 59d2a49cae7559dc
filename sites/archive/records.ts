// The files in which root records the state of a site's archive, so that other commands need not touch a file server
// that may hang.
import { createFile, exists, makeDirectory, readText, replaceFile } from '../../lib/host/files/disk.ts';
import { stateFolder } from '../paths.ts';

export const ownArchiveMarkFile = `${stateFolder}/global-archive.made`;
export const mirroredBackupsMarkFile = `${stateFolder}/global-archive.mirrored`;
const remediesFile = `${stateFolder}/global-archive.todo`;
const readableForAll = { uid: 0, gid: 0, mode: 0o644 };

/**
 * Whether `archive.write` has ever been writable on this host. If so, an unwritable archive counts as a failure. If
 * not, the second site skips archiving while its archive is unwritable. That site may have been set up without an
 * archive on purpose.
 */
export const hasHadOwnArchive = (): boolean => exists(ownArchiveMarkFile);

export const recordOwnArchive = (): void => createMarkFile(ownArchiveMarkFile);

/**
 * Whether the mirror of the other site's archive has ever had a backup. From then on, the site prunes only while the
 * mirror is readable, because such a backup may need this site's old WAL.
 */
export const hasHadMirroredBackups = (): boolean => exists(mirroredBackupsMarkFile);

export const recordMirroredBackups = (): void => createMarkFile(mirroredBackupsMarkFile);

function createMarkFile(file: string): void {
  makeDirectory(stateFolder, { ...readableForAll, mode: 0o755 });
  createFile(file, '', readableForAll);
}

/** Returns the repairs that the last inspection of the archives has recommended. */
export const readArchiveRemedies = (): readonly string[] => (readText(remediesFile) ?? '').split('\n').filter(Boolean);

export function recordArchiveRemedies(todo: readonly string[]): void {
  makeDirectory(stateFolder, { ...readableForAll, mode: 0o755 });
  replaceFile(remediesFile, todo.map((what) => `${what}\n`).join(''), readableForAll);
}
