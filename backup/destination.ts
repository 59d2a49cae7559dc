// Keeps a restore out of directories that belong to the live server or to the archive. A copy there would get into each
// backup and clone, and vanish when those data are replaced.
import { basename, dirname, join, resolve } from 'node:path';
import { exists, isMissing, realPath } from '../lib/host/files/disk.ts';
import { OperationalError } from '../lib/host/processes/exec.ts';
import { describeError, type Job } from '../lib/jobs/job.ts';
import { isWithin, readStorage } from '../lib/postgres/data/layout.ts';

type UsedDirectory = { readonly role: string; readonly path: string };

/** Throws if `into` is inside the archive or the data of this node's server, also by way of a link. */
export function expectSeparateDestination(job: Job, into: string): void {
  const { directory, mirror } = job.settings.archive ?? {};
  const archives = [directory, mirror].flatMap((path) => (path === undefined ? [] : { role: 'the archive', path }));
  const destination = resolveLinks(resolve(into));
  const used = [...listServerDirectories(job), ...archives].find(({ path }) => isWithin(destination, realPath(path)));
  if (used !== undefined)
    throw new OperationalError(
      `${into} is inside ${used.role} ${used.path}. Name another directory, such as ${job.home}/restored`,
    );
}

/** Resolves the links in the part of a path that exists. */
const resolveLinks = (path: string): string =>
  isMissing(path) ? join(resolveLinks(dirname(path)), basename(path)) : realPath(path);

/** Data that are lost or unreadable must not prevent their restore. */
function listServerDirectories({ settings, progress }: Job): readonly UsedDirectory[] {
  if (!exists(join(settings.data, 'PG_VERSION'))) return [];
  const own = { role: 'the data directory', path: settings.data };
  try {
    const { data, wal, tablespaces } = readStorage(settings.data);
    // `restore-region` restores beside the data directory, even if a tablespace's location is a parent of both.
    const apart = tablespaces.filter(({ location }) => !isWithin(data, realPath(location)));
    return [
      own,
      { role: 'the WAL directory', path: wal.path },
      ...apart.map(({ location }) => ({ role: 'the tablespace', path: location })),
    ];
  } catch (error) {
    progress(`the tablespaces of ${settings.data} are unknown: ${describeError(error)}`);
    return [own];
  }
}
