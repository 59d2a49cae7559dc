// Each site leaves an empty file in the directory into which it archives. The other site's file shows that both sites
// share the directory.
import { join } from 'node:path';
import { exists } from '../../lib/host/files/disk.ts';
import { nodeFileSystem, replaceTextFile } from '../../backup/wal/disk.ts';
import type { SiteName } from '../config/site-name.ts';

const buildWriterPath = (directory: string, site: SiteName): string => join(directory, `cfha-site-${site}`);

export const hasArchivedInto = (directory: string, site: SiteName): boolean => exists(buildWriterPath(directory, site));

/** Creates the empty file which shows that `site` archives into this directory. */
export function recordWriter(directory: string, site: SiteName): void {
  if (!hasArchivedInto(directory, site)) replaceTextFile(nodeFileSystem, buildWriterPath(directory, site), '');
}
