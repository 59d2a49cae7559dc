// Lets `cfha backup` read two archives as one, in a pair of sites: the site's own archive, and the read-only mirror of
// the other site's archive. After a failover, a restore needs a backup and WAL from one archive, and the later WAL from
// the other.
import { timeOfDayMs } from '../../lib/host/clock.ts';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import { quoted } from '../../lib/host/processes/shell.ts';
import type { Job } from '../../lib/jobs/job.ts';
import { parseWalName } from '../../lib/postgres/wal/wal-names.ts';
import { readBackupCatalog, type Backup } from '../wal/archive-contents/backups.ts';
import { isOwnTimeline, readArchivedHistory } from '../wal/archive-contents/lineage.ts';
import { readArchiveMark } from '../wal/archive-contents/mark.ts';
import { nodeFileSystem } from '../wal/disk.ts';
import { formatError } from '../wal/outcome.ts';
import { dayMs, listLeftBehind } from '../rules/retention.ts';
import type { Lineage } from '../rules/target.ts';
import { fetchArchivedFile, hasOwnSegment, linkArchivedFile } from './own-wal.ts';
import { openPgBasebackup } from './pg-basebackup.ts';
import type { BackupTool, Damage } from './tool.ts';

type MirroredArchive = { readonly directory: string; readonly mirror: string; readonly keepDays: number };

/**
 * Returns a backup tool that reads both archives, and writes new backups to `directory`. The tool expires only the
 * backups in `directory`, because the other site maintains the backups in the mirror.
 */
export function openMirroredArchive(job: Job, archive: MirroredArchive): BackupTool {
  const { directory, keepDays } = archive;
  const open = (one: string): BackupTool => openPgBasebackup(job, { directory: one, keepDays });
  const readable = listReadableArchives(job, archive);
  const last = readable.at(-1) ?? directory;
  const findArchive = ({ id }: Backup): string =>
    readBackupCatalog(directory).backups.some((one) => one.id === id) ? directory : last;
  const listSources = (name: string, lineage: Lineage | undefined) =>
    readable.filter((one) => isOfHistory(one, name, lineage));
  const own = open(directory);
  return {
    ...own,
    label: readable.join(' with '),
    list: () => Promise.resolve(mergeBackups(readable.flatMap((one) => readBackupCatalog(one).backups))),
    canBuildOn: async (parent) => findArchive(parent) === directory && own.canBuildOn(parent),
    verify: async (backups) => {
      const damage: Damage[] = [];
      for (const [one, stored] of Map.groupBy(backups, findArchive)) damage.push(...(await open(one).verify(stored)));
      return damage;
    },
    listOutlivingWal: (store) => {
      const seesOtherSite = readable.length > 1 || job.site?.sharesArchive(directory) !== false;
      return Promise.resolve(listLeftBehind(store, { sinceMs: timeOfDayMs() - keepDays * dayMs, seesOtherSite }));
    },
    listTablespaces: (backup) => open(findArchive(backup)).listTablespaces(backup),
    readSettings: (backup) => open(findArchive(backup)).readSettings?.(backup) ?? {},
    fetch: (backup, into, place) => open(findArchive(backup)).fetch(backup, into, place),
    hasOwnSegment: (backup, name) => hasOwnSegment(findArchive(backup), backup, name),
    fetchWal: (name, path, lineage) =>
      fetchFromAny(listSources(name, lineage), (one) => fetchArchivedFile(one, name, path)),
    linkWal: (name, path, lineage) =>
      fetchFromAny(listSources(name, lineage), (one) => linkArchivedFile(one, name, path)),
    listWal: async () => [...new Set((await Promise.all(readable.map((one) => open(one).listWal()))).flat())].sort(),
  };
}

/**
 * Returns false if an archive has another timeline under the number in a file's name. Each site numbers its timelines
 * by itself.
 */
function isOfHistory(archive: string, name: string, lineage: Lineage | undefined): boolean {
  const archived = readArchivedHistory(nodeFileSystem, archive, parseWalName(name)?.timeline ?? 0);
  return lineage === undefined || archived.ancestors.length === 0 || isOwnTimeline(lineage, archived);
}

/** A damaged file in one archive is an error only if the other archive cannot deliver that file. */
async function fetchFromAny(
  archives: readonly string[],
  fetchFrom: (archive: string) => Promise<boolean>,
): Promise<boolean> {
  const failures: unknown[] = [];
  for (const archive of archives)
    try {
      if (await fetchFrom(archive)) return true;
    } catch (error) {
      failures.push(error);
    }
  if (failures.length > 0) throw failures[0];
  return false;
}

/**
 * Returns the site's own archive, then the mirror if it can be read and belongs to the same database cluster. Prints
 * why a mirror is unusable.
 */
function listReadableArchives(job: Job, { directory, mirror }: MirroredArchive): readonly string[] {
  const own = readOwnSystemId(job, directory);
  try {
    const { systemId } = readArchiveMark(nodeFileSystem, mirror);
    if (systemId === own) return [...new Set([directory, mirror])];
    job.progress(`continuing without ${mirror}, which is the archive of system ${systemId}`);
  } catch (error) {
    job.progress(`continuing without ${mirror}, which is not a readable archive: ${formatError(error)}`);
  }
  return [directory];
}

function readOwnSystemId({ settings: { data } }: Job, directory: string): string {
  try {
    return readArchiveMark(nodeFileSystem, directory).systemId;
  } catch (error) {
    throw new OperationalError(
      `${formatError(error)}. The mirror alone may lack the latest commits, so mount this site’s archive. If that archive is lost, run cfha wal init --directory ${quoted(directory)} --data ${quoted(data)}`,
    );
  }
}

/**
 * Returns each backup once, the oldest first. A backup can be listed twice, because the paths of the archive and the
 * mirror may lead to the same directory.
 */
function mergeBackups(backups: readonly Backup[]): readonly Backup[] {
  return backups
    .filter(({ id }, n) => backups.findIndex((one) => one.id === id) === n)
    .toSorted((a, b) => a.id.localeCompare(b.id));
}
