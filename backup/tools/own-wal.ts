// A backup in cfha's archive has its own copy of the WAL from its start to its end. The archive usually has those segments too.
import { join } from 'node:path';
import { isMissing, listDirectory, replaceWithSymlink } from '../../lib/host/files/disk.ts';
import type { Job } from '../../lib/jobs/job.ts';
import { isSegmentName } from '../../lib/postgres/wal/wal-files.ts';
import { parseWalName } from '../../lib/postgres/wal/wal-names.ts';
import type { Backup } from '../../wal/archive-contents/backups.ts';
import { findSegmentStart } from '../rules/coverage.ts';
import { readSegmentSize } from '../wal-survey.ts';
import { withTemporaryDirectory } from '../work-directory.ts';
import { buildBackupDataPath } from './stored-backup.ts';
import { checkStoredRun } from './stored-run.ts';
import type { Damage } from './tool.ts';

const locateOwnWal = (archive: string, { id }: Backup): string => join(buildBackupDataPath(archive, id), 'pg_wal');

export const hasOwnSegment = (archive: string, backup: Backup, name: string): boolean =>
  !isMissing(join(locateOwnWal(archive, backup), name));

/** Reads the WAL of a verified backup as a restore_command would get it: each segment from the archive, or else from the backup. */
export async function checkArchivedCopies(job: Job, archive: string, backup: Backup): Promise<readonly Damage[]> {
  const [own, { timeline, end }] = [locateOwnWal(archive, backup), backup];
  const segments = listDirectory(own)
    .filter((name) => isSegmentName(name) && parseWalName(name)?.timeline === timeline)
    .sort();
  const [first] = segments;
  if (first === undefined) return [];
  const segmentBytes = readSegmentSize(join(own, first));
  if (segmentBytes === undefined) return [{ code: 'BACKUP_DAMAGED', says: `${first} in ${own} is not a WAL segment` }];
  const names = segments.filter((name) => findSegmentStart(name, segmentBytes) < end);
  return withTemporaryDirectory((directory) => {
    for (const name of names)
      replaceWithSymlink(join(directory, name), join(isMissing(join(archive, name)) ? own : archive, name));
    const run = { timeline, names, from: findSegmentStart(first, segmentBytes), to: end };
    return checkStoredRun(job, run, { directory, label: archive, segmentBytes });
  });
}
