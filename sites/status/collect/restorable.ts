// Finds the newest backup that this site can restore up to the end of its archived WAL.
import { listFailoverGap, listMissingSegments, type ArchivedWal } from '../../../backup/rules/coverage.ts';
import { isInTimelineHistory, type Lineage } from '../../../backup/rules/target.ts';
import { asServiceUser } from '../../../lib/host/files/as-owner.ts';
import { exists, listDirectory } from '../../../lib/host/files/disk.ts';
import { execAs } from '../../../lib/host/identity.ts';
import { OperationalError } from '../../../lib/host/processes/exec.ts';
import { isSegmentName } from '../../../lib/postgres/wal/wal-files.ts';
import { readBackupCatalog, type Backup } from '../../../backup/wal/archive-contents/backups.ts';
import { readServerHistory } from '../../../backup/wal/archive-contents/lineage.ts';
import { markFileName, readArchiveMark } from '../../../backup/wal/archive-contents/mark.ts';
import { nodeFileSystem } from '../../../backup/wal/disk.ts';
import { hasArchivedInto } from '../../archive/writers.ts';
import { readControlData } from '../../commands/base-backup.ts';
import { findOtherSite } from '../../config/site-name.ts';
import type { Site } from '../../config/site.ts';
import type { Restorable } from '../judge/jobs.ts';

/** A gap after the newest backup also follows every older one. */
export function findRestorableBackup(
  backups: readonly Backup[],
  wal: ArchivedWal,
  lineage: Lineage,
): Backup | undefined {
  const newest = backups
    .filter((backup) => isInTimelineHistory(backup, lineage))
    .toSorted((a, b) => Number(a.end - b.end))
    .at(-1);
  if (newest === undefined) return undefined;
  const missing = [listMissingSegments, listFailoverGap].flatMap((list) => list(wal, newest, lineage));
  return missing.length === 0 ? newest : undefined;
}

/** Nothing could end this process if a file server hangs. So a child process asks that server first. */
async function answersInTime({ user, exec }: Site, folder: string): Promise<boolean> {
  const { failure } = await execAs(user, exec)({ argv: ['stat', '--file-system', '--', folder], timeoutMs: 3000 });
  return failure === undefined;
}

/**
 * Reads the site's own archive and its mirror, as `cfha backup` does. Throws `OperationalError` if one of them hangs.
 */
export async function readRestorable(site: Site): Promise<Restorable> {
  const { archive, postgres } = site.spec;
  const folders = archive === undefined ? [] : [...new Set([archive.write, archive.read])];
  for (const folder of folders)
    if (!(await answersInTime(site, folder))) throw new OperationalError(`${folder} does not answer`);
  const { systemId, segmentBytes } = await readControlData(site, postgres.data);
  return asServiceUser(site.user, () => {
    const readable = folders.filter(
      (one) => exists(`${one}/${markFileName}`) && readArchiveMark(nodeFileSystem, one).systemId === systemId,
    );
    const backups = readable.flatMap((one) => readBackupCatalog(one).backups);
    const segments = readable.flatMap((one) => listDirectory(one).filter(isSegmentName)).sort();
    const newest = findRestorableBackup(
      backups,
      { segments, segmentBytes },
      readServerHistory(nodeFileSystem, postgres.data),
    );
    return {
      endedAt: newest === undefined ? null : Math.ceil(newest.endedMs / 1000),
      readsOtherSite: readable.length > 1 || readable.some((one) => hasArchivedInto(one, findOtherSite(site.site))),
    };
  });
}
