// Counts how often a base backup has failed with the same error. The count is in a root-owned file in /run/cfpgsql, and
// does not survive a reboot.
import { makeDirectory, readText, deleteFile, replaceFile } from '../../lib/host/files/disk.ts';
import { parseJson } from '../../lib/json.ts';
import { jobRecordFolder } from './rejoin-job.ts';
import type { FailedBackup } from '../snapshot.ts';

const buildFailedBackupRecordPath = (resource: string): string => `${jobRecordFolder}/${resource}.copy.json`;

/**
 * The JSON format of the file. `word` is the stored name of `byConsent`: true if an administrator has requested the
 * backup.
 */
type FailedBackupFile = Omit<FailedBackup, 'byConsent'> & { readonly word: boolean };

export function readFailedBackup(resource: string): FailedBackup | undefined {
  const { primary, error, words, count, word } = (parseJson(readText(buildFailedBackupRecordPath(resource)) ?? '{}') ??
    {}) as Partial<FailedBackupFile>;
  if (primary === undefined || error === undefined || words === undefined || count === undefined) return undefined;
  return { primary, error, words, count, byConsent: word === true };
}

/**
 * Records a failed base backup and increases the count. With a different primary or error, the count starts again at 1.
 */
export function recordFailedBackup(resource: string, failed: Omit<FailedBackup, 'count'>): void {
  const before = readFailedBackup(resource);
  const again = before?.primary === failed.primary && before.error === failed.error;
  writeFailedBackup(resource, { ...failed, count: again ? before.count + 1 : 1 });
}

/**
 * Records that the failed base backup has used up an administrator's request (`cfha rejoin`). A new request then allows
 * one more attempt.
 */
export function markRejoinRequestUsed(resource: string): void {
  const failed = readFailedBackup(resource);
  if (failed !== undefined) writeFailedBackup(resource, { ...failed, byConsent: false });
}

export function deleteFailedBackupRecord(resource: string): void {
  deleteFile(buildFailedBackupRecordPath(resource));
}

function writeFailedBackup(resource: string, { byConsent: word, ...failed }: FailedBackup): void {
  makeDirectory(jobRecordFolder, { uid: 0, gid: 0, mode: 0o700 });
  replaceFile(buildFailedBackupRecordPath(resource), JSON.stringify({ ...failed, word } satisfies FailedBackupFile), {
    uid: 0,
    gid: 0,
    mode: 0o600,
  });
}
