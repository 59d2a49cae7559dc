// Decides what a base backup was taken for. PostgreSQL archives a backup history file (NAME.backup) for every base
// backup of a primary, also for a clone. Only the label in that file shows the purpose.
import { join } from 'node:path';
import { readTextIfSmall } from '../../../lib/host/files/bounded-read.ts';
import { cloneLabel, discardedBackupLabel } from '../../../lib/postgres/data/base-backup.ts';
import { parseLsn, type Lsn } from '../../../lib/postgres/wal/lsn.ts';
import { nodeFileSystem, replaceTextFile } from '../disk.ts';

/**
 * - `copy`: a clone, a dry run or a scan. No restore can start from it.
 * - `catalog`: taken by `cfha backup`. Only the catalog shows whether the backup was verified, and whether it still
 *   exists.
 * - `backup`: an administrator or another tool has labelled it.
 * - `unknown`: it has the default label of pg_basebackup, as have the clones of earlier versions of cfha.
 */
export type BackupPurpose = 'copy' | 'catalog' | 'backup' | 'unknown';

const defaultLabel = 'pg_basebackup base backup';

/** Returns the purpose of a base backup and the LSN of its end. `path`: a backup history file. */
export function readBackupHistoryFile(path: string): {
  readonly purpose: BackupPurpose;
  readonly end: Lsn | undefined;
} {
  const text = readTextIfSmall(path, 4096) ?? '';
  return {
    purpose: classifyLabel(/^LABEL: (.*)$/m.exec(text)?.[1]),
    end: parseLsn(/^STOP WAL LOCATION: (\S+)/m.exec(text)?.[1] ?? ''),
  };
}

function classifyLabel(label = defaultLabel): BackupPurpose {
  if (label === cloneLabel || label === discardedBackupLabel) return 'copy';
  if (/^cfha \d{8}T\d{6}Z$/.test(label)) return 'catalog';
  return label === defaultLabel ? 'unknown' : 'backup';
}

const buildLabelledSincePath = (archive: string): string => join(archive, 'cfha-labelled-since');

/**
 * Returns the WAL position after which cfha has labelled all its clones; undefined if the archive does not record one.
 */
export function readLabelledSince(archive: string): string | undefined {
  return /^([0-9A-F]{16})\n$/.exec(readTextIfSmall(buildLabelledSincePath(archive), 64) ?? '')?.[1];
}

/** `place`: a segment's name without its timeline. */
export function writeLabelledSince(archive: string, place: string): void {
  replaceTextFile(nodeFileSystem, buildLabelledSincePath(archive), `${place}\n`);
}
