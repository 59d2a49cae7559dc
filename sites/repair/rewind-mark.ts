// The file that shows a running or interrupted pg_rewind.
import { asPathOwner, asServiceUser } from '../../lib/host/files/as-owner.ts';
import { deleteFile, exists } from '../../lib/host/files/disk.ts';
import { buildDataPaths } from '../../lib/postgres/data/data-directory.ts';
import type { Site } from '../config/site.ts';
import { rewindMarkFile } from '../paths.ts';

/**
 * Whether pg_rewind was interrupted on this site. The data are then inconsistent, and only a base backup repairs them.
 */
export function isRewindInterrupted(site: Site): boolean {
  // Earlier versions of cfha kept the file that shows a running rewind next to the data directory, so that location is
  // checked too. The service user could forge that file, but a forged file only causes a base backup.
  return exists(rewindMarkFile) || asServiceUser(site.user, () => exists(getLegacyRewindMarkPath(site)));
}

const getLegacyRewindMarkPath = (site: Site): string =>
  `${buildDataPaths(site.spec.postgres.data).data}.cfha-rewinding`;

export function removeRewindMarks(site: Site): void {
  deleteFile(rewindMarkFile);
  asPathOwner(getLegacyRewindMarkPath(site), site.user, () => deleteFile(getLegacyRewindMarkPath(site)));
}
