// Reads segments in cfha's own archive. Each backup there has its own copy of the WAL from its start to its end. The
// archive usually has those segments too.
import { join } from 'node:path';
import { isMissing, listDirectory, replaceWithSymlink } from '../../lib/host/files/disk.ts';
import type { Job } from '../../lib/jobs/job.ts';
import { isSegmentName } from '../../lib/postgres/wal/wal-files.ts';
import { parseWalName } from '../../lib/postgres/wal/wal-names.ts';
import type { Backup } from '../wal/archive-contents/backups.ts';
import { readArchiveMark } from '../wal/archive-contents/mark.ts';
import { nodeFileSystem } from '../wal/disk.ts';
import { restoreFile } from '../wal/restore.ts';
import { findSegmentStart } from '../rules/coverage.ts';
import { readSegmentHeader } from '../wal-survey.ts';
import { ToolError } from './external/program.ts';
import { findReplayObstacle } from './segment-windows.ts';
import { buildBackupDataPath } from './stored-backup.ts';

export function fetchArchivedFile(directory: string, name: string, path: string): Promise<boolean> {
  const { code, says } = restoreFile({ name, path, directory, standby: false }, nodeFileSystem);
  return says === undefined
    ? Promise.resolve(code === 0)
    : Promise.reject(new ToolError(`the archive cannot be read: ${says}`));
}

/** Links a plain segment, and copies any other, such as a compressed one. */
export function linkArchivedFile(directory: string, name: string, path: string): Promise<boolean> {
  const file = join(directory, name);
  return readSegmentHeader(file) === undefined ? fetchArchivedFile(directory, name, path) : linkFile(file, path);
}

function linkFile(file: string, path: string): Promise<boolean> {
  replaceWithSymlink(path, file);
  return Promise.resolve(true);
}

const locateOwnWal = (archive: string, { id }: Backup): string => join(buildBackupDataPath(archive, id), 'pg_wal');

export const hasOwnSegment = (archive: string, backup: Backup, name: string): boolean =>
  !isMissing(join(locateOwnWal(archive, backup), name));

/** Reads the WAL of a verified backup twice: its own copies, and those that a restore_command gets from the archive. */
export async function findOwnWalObstacle(job: Job, archive: string, backup: Backup): Promise<string | undefined> {
  const own = locateOwnWal(archive, backup);
  const { timeline, end } = backup;
  const segments = listDirectory(own)
    .filter((name) => isSegmentName(name) && parseWalName(name)?.timeline === timeline)
    .sort();
  const [first] = segments;
  if (first === undefined) return undefined;
  const segmentBytes = readSegmentHeader(join(own, first))?.segmentBytes;
  if (segmentBytes === undefined) return `${first} in ${own} is not a WAL segment`;
  const names = segments.filter((name) => findSegmentStart(name, segmentBytes) < end);
  const runs = [{ timeline, names, from: findSegmentStart(first, segmentBytes), to: end }];
  const cluster = { segmentBytes, systemId: readArchiveMark(nodeFileSystem, archive).systemId };
  const fromBackup = (name: string, path: string) => linkFile(join(own, name), path);
  const fromArchive = async (name: string, path: string) =>
    (await linkArchivedFile(archive, name, path)) || fromBackup(name, path);
  return (
    (await findReplayObstacle(job, runs, { ...cluster, label: own, fetch: fromBackup })) ??
    findReplayObstacle(job, runs, { ...cluster, label: archive, fetch: fromArchive })
  );
}
