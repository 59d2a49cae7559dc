// Moves the files of an abandoned timeline, or of another database cluster, into a subdirectory of the site's archive.
// Nothing is deleted. The site's next promotion may reuse the number of such a timeline. Without the move, archiving
// would then always fail, because the file names are taken.
import { readdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { makeDirectory, renameFile, syncDirectory } from '../../lib/host/files/disk.ts';
import { getOwnIdentity } from '../../lib/host/identity.ts';
import type { HistoryFile } from '../../lib/postgres/wal/timeline-fit.ts';
import { parseWalName } from '../../lib/postgres/wal/wal-names.ts';
import { buildBackupsPath } from '../../backup/wal/archive-contents/backups.ts';
import { isOwnTimeline, readHistory } from '../../backup/wal/archive-contents/lineage.ts';
import { markFileName } from '../../backup/wal/archive-contents/mark.ts';
import { nodeFileSystem } from '../../backup/wal/disk.ts';
import type { ArchiveContents } from './contents.ts';

export const formerFolderPrefix = 'former-';

/** The system identifier and the timeline history of the database that the site has now. */
type PresentData = { readonly systemId: string; readonly history: HistoryFile };

/**
 * Returns the paths, relative to the archive, of all files of another database cluster, or of timelines outside the
 * primary's history. The history files and cfha-archive.json (the file with the archive's system identifier) come last.
 * The next run needs them to recognise and complete an interrupted move.
 */
export function listFormerFiles(archive: ArchiveContents, { systemId, history }: PresentData): readonly string[] {
  const { directory, catalog, listing } = archive;
  const names = readdirSync(directory).sort();
  if (archive.systemId !== systemId)
    return [...names.filter((name) => name === buildBackupsPath('') || parseWalName(name)), markFileName];
  const foreign = listing.files
    .flatMap(({ wal }) => (wal.kind === 'history' ? wal.timeline : []))
    .filter((timeline) => !isOwnTimeline(history, readHistory(nodeFileSystem, directory, timeline) ?? history));
  const backups = catalog.backups.filter(({ timeline }) => foreign.includes(timeline));
  return [
    ...backups.map(({ id }) => join(buildBackupsPath(''), id)),
    ...names.filter((name) => foreign.includes(parseWalName(name)?.timeline ?? 0)).reverse(),
  ];
}

/** Moves the files into a new subdirectory of the archive, and returns its path. */
export function moveFormerFiles(directory: string, files: readonly string[], nowMs: number): string {
  const folder = join(directory, formerFolderPrefix + new Date(nowMs).toISOString().replaceAll(/[-:.]/g, ''));
  for (const path of new Set([folder, ...files.map((file) => dirname(join(folder, file)))])) {
    makeDirectory(path, { ...getOwnIdentity(), mode: 0o700 });
    syncDirectory(dirname(path));
  }
  for (const file of files) renameFile(join(directory, file), join(folder, file));
  syncDirectory(directory);
  return folder;
}
