// Maintains and inspects the archive of a site. Root calls these functions, and they access the archives as the service
// user.
import { statfsSync } from 'node:fs';
import { join } from 'node:path';
import { timeOfDayMs } from '../../lib/host/clock.ts';
import { asServiceUser } from '../../lib/host/files/as-owner.ts';
import { exists, listDirectory } from '../../lib/host/files/disk.ts';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import { initArchive, removeArchivedFiles } from '../../backup/wal/archive-changes.ts';
import { readServerHistory } from '../../backup/wal/archive-contents/lineage.ts';
import {
  markFileName,
  readArchiveMark,
  readSystemIdentifier,
  type ArchiveMark,
} from '../../backup/wal/archive-contents/mark.ts';
import { nodeFileSystem } from '../../backup/wal/disk.ts';
import { formatError } from '../../backup/wal/outcome.ts';
import { formatSegmentRange } from '../../backup/wal/prune/pruning.ts';
import { findOtherSite } from '../config/site-name.ts';
import type { Site } from '../config/site.ts';
import { readArchiveContents, type SiteServer } from './contents.ts';
import { formerFolderPrefix, listFormerFiles, moveFormerFiles } from './former-wal.ts';
import { hasHadMirroredBackups, mirroredBackupsMarkFile, recordMirroredBackups } from './records.ts';
import { buildArchiveReport, type ArchiveReport } from './report.ts';
import { selectSiteFilesToPrune } from './retention.ts';
import { hasArchivedInto } from './writers.ts';
import type { Preview } from '../../lib/command/unattended.ts';

export type SiteArchive = Pick<Site, 'site' | 'user' | 'log'> & {
  readonly archive: NonNullable<Site['spec']['archive']>;
  readonly data: string;
  /** Whether the service user can write `archive.write`. */
  readonly isWritable: boolean;
};

/**
 * Moves abandoned WAL into a subdirectory, creates cfha-archive.json (the archive's identity) in a new archive, and
 * removes the files that nothing needs.
 */
export function maintainArchive(site: SiteArchive, server: SiteServer): void {
  // Only a streaming standby certainly has the current primary's timeline history. A server that runs as a primary may
  // have been replaced in a failover, and then has an outdated history.
  if (server.isStreaming) setFormerWalAside(site, server);
  const { mark } = runAsArchiveUser(site, () => initArchive(site.archive.write, site.data));
  // If both sites share the directory, only the primary prunes it, because a standby cannot determine which WAL the
  // primary needs.
  if (!server.inRecovery || !isSharedArchive(site, mark)) pruneArchive(site, server);
}

/** Returns what `maintainArchive` would do. The files to remove are known only if no other step comes first. */
export function planArchiveUpkeep(site: SiteArchive, server: SiteServer): Preview {
  const { write } = site.archive;
  const pruning = 'remove the files that nothing needs';
  const former = server.isStreaming ? runAsArchiveUser(site, () => findFormerFiles(site, server)) : [];
  if (former.length > 0) return { plan: [`move ${former.length} abandoned files into a folder of ${write}`, pruning] };
  const mark = findArchiveMark(site, write);
  if (mark === undefined) return { plan: [`initialise the archive ${write}`, pruning] };
  if (server.inRecovery && isSharedArchive(site, mark)) return { nothing: `the primary prunes ${write}` };
  const { remove } = selectPruning(site, server);
  return { plan: [`remove ${remove.length} files from ${write} (${formatSegmentRange(remove)})`] };
}

function findArchiveMark(site: SiteArchive, folder: string): ArchiveMark | undefined {
  return runAsArchiveUser(site, () =>
    exists(join(folder, markFileName)) ? readArchiveMark(nodeFileSystem, folder) : undefined,
  );
}

/**
 * Whether both sites use the same directory: the other site has archived into `archive.write`, or `archive.read` has
 * the same archive ID.
 */
function isSharedArchive(site: SiteArchive, { id }: ArchiveMark): boolean {
  if (runAsArchiveUser(site, () => hasArchivedInto(site.archive.write, findOtherSite(site.site)))) return true;
  return findArchiveMark(site, site.archive.read)?.id === id;
}

function findFormerFiles(site: SiteArchive, { systemId }: SiteServer) {
  // The archive is read before the history. In the opposite order, a timeline that starts between the two reads would
  // look abandoned.
  const own = readArchiveContents(site.archive.write);
  const history = readServerHistory(nodeFileSystem, site.data);
  return 'problem' in own ? [] : listFormerFiles(own, { systemId, history });
}

function setFormerWalAside(site: SiteArchive, server: SiteServer): void {
  const folder = runAsArchiveUser(site, () => {
    const files = findFormerFiles(site, server);
    return files.length === 0 ? undefined : moveFormerFiles(site.archive.write, files, timeOfDayMs());
  });
  if (folder !== undefined)
    site.log([
      'WARNING',
      `The archive had WAL that the primary’s data do not descend from. That WAL is now in ${folder}`,
    ]);
}

/**
 * Throws if the mirror, which is unreadable now, has ever had a backup. A restore of that backup may need old WAL of
 * this site.
 */
function requireNoMirroredBackups(mirror: string, problem: string): void {
  if (hasHadMirroredBackups())
    throw new OperationalError(
      `${mirror}: ${problem}. The backups there may need old WAL, so nothing was removed. Mount the mirror; to give up its backups, remove ${mirroredBackupsMarkFile}`,
    );
}

function selectPruning(site: SiteArchive, server: SiteServer, onMirroredBackups?: () => void) {
  const { write, read, days } = site.archive;
  const mirror = runAsArchiveUser(site, () => readArchiveContents(read));
  if ('problem' in mirror) requireNoMirroredBackups(read, mirror.problem);
  else if (mirror.catalog.backups.length > 0) onMirroredBackups?.();
  return runAsArchiveUser(site, () => {
    const own = readArchiveContents(write);
    if ('problem' in own) throw new OperationalError(`${write}: ${own.problem}`);
    const mirrored = 'problem' in mirror || mirror.systemId !== own.systemId ? [] : mirror.catalog.backups;
    const history = readServerHistory(nodeFileSystem, site.data);
    const pruning = selectSiteFilesToPrune({ ...own, mirrored, history, server, nowMs: timeOfDayMs() }, days);
    if ('refused' in pruning) throw new OperationalError(`${pruning.refused}; nothing was removed`);
    return pruning;
  });
}

function pruneArchive(site: SiteArchive, server: SiteServer): void {
  const { remove, parts, holds } = selectPruning(site, server, recordMirroredBackups);
  runAsArchiveUser(site, () => removeArchivedFiles(site.archive.write, remove, parts));
  const removed = `Removed ${remove.length} files from the WAL archive (${formatSegmentRange(remove)})`;
  site.log(['INFO', `${removed}. Reason for the oldest remaining WAL: ${holds[0]?.why ?? 'none'}`]);
}

export function inspectArchives(site: SiteArchive, server: SiteServer | undefined): ArchiveReport {
  const { archive, data, isWritable } = site;
  return runAsArchiveUser(site, () => {
    const space = isWritable ? statfsSync(archive.write) : undefined;
    const former = listDirectory(archive.write).filter((name) => name.startsWith(formerFolderPrefix));
    return buildArchiveReport({
      site: site.site,
      server,
      nowMs: timeOfDayMs(),
      freeBytes: space && space.bavail * space.bsize,
      own: readArchiveContents(archive.write),
      mirror: readArchiveContents(archive.read),
      systemId: readSystemIdentifier(nodeFileSystem, data),
      history: readServerHistory(nodeFileSystem, data),
      former: former.map((name) => join(archive.write, name)),
    });
  });
}

/** Calls `work` as the service user. Throws every error as `OperationalError`, which the command logs. */
function runAsArchiveUser<T>({ user }: SiteArchive, work: () => T): T {
  try {
    return asServiceUser(user, work);
  } catch (error) {
    throw error instanceof OperationalError ? error : new OperationalError(formatError(error));
  }
}
