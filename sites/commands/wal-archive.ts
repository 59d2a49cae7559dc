// Copies WAL files into the archive of this site (archive_command: `cfha sites archive-wal %p %f`), with the same
// checks as `cfha wal archive` in a region.
// https://www.postgresql.org/docs/current/continuous-archiving.html
import { accessSync, constants } from 'node:fs';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { exists } from '../../lib/host/files/disk.ts';
import { getOwnPid } from '../../lib/host/processes/processes.ts';
import { initArchive } from '../../backup/wal/archive-changes.ts';
import { markFileName } from '../../backup/wal/archive-contents/mark.ts';
import { archiveWithBacklog } from '../../backup/wal/backlog.ts';
import { nodeFileSystem, type FileSystem } from '../../backup/wal/disk.ts';
import { formatError, type WalOutcome } from '../../backup/wal/outcome.ts';
import { hasHadOwnArchive } from '../archive/records.ts';
import { recordWriter } from '../archive/writers.ts';
import type { LogLine } from '../rules/facts.ts';
import type { PairHost } from '../config/site.ts';

type ArchiveOptions = Pick<PairHost, 'spec' | 'site'> & { readonly say: (line: LogLine) => void };

/**
 * Archives one WAL file. Returns the exit code for PostgreSQL: 0 allows PostgreSQL to remove the file, 1 makes
 * PostgreSQL try again.
 */
export function archiveWalFile(options: ArchiveOptions, [path, name]: readonly string[]): 0 | 1 {
  const { say } = options;
  const excuse = findReasonNotToArchive(options);
  if (excuse !== undefined) {
    say(excuse);
    return 0;
  }
  const { code, says } =
    path === undefined || name === undefined
      ? fail('archive-wal needs two arguments: %p %f')
      : copyToArchive(options, { path, name });
  const isArchived = code === 0;
  if (says !== undefined) say([isArchived ? 'WARNING' : 'ERROR', says]);
  return isArchived ? 0 : 1;
}

const fail = (says: string): WalOutcome => ({ code: 1, says });

/**
 * Returns a log line if this host skips archiving; otherwise undefined. A second site may have been set up without an
 * archive. Such a site reports success to PostgreSQL, because WAL would otherwise fill its disk after a failover.
 */
function findReasonNotToArchive({ spec: { first, archive }, site }: ArchiveOptions): LogLine | undefined {
  if (site === 'first') return undefined;
  if (site === undefined || archive === undefined) return ['INFO', `Not on ${first.host}, exiting`];
  return hasHadOwnArchive() || isWritableDirectory(archive.write)
    ? undefined
    : ['WARNING', `${describeUnwritable(archive.write)}. Until then this site archives nothing`];
}

const describeUnwritable = (directory: string): string =>
  `${directory} is missing or not writable: mount it, or change its owner to PostgreSQL’s user`;

/**
 * Returns a file system that renames a file if it cannot link it, as on a CIFS share. A rename is refused if the target
 * exists. The test and the rename are not atomic. That is safe in a pair, because only one server archives each timeline.
 */
export function addRenameFallback(disk: FileSystem): FileSystem {
  return {
    ...disk,
    linkSync: (from, to) => {
      try {
        disk.linkSync(from, to);
      } catch (error) {
        if (disk.existsSync(to)) throw error;
        disk.renameSync(from, to);
      }
    },
  };
}

/** Initialises the archive if this is its first file. */
function copyToArchive(
  { spec: { archive, postgres }, site }: ArchiveOptions,
  file: { path: string; name: string },
): WalOutcome {
  if (archive === undefined) return fail('archive.write is not set in global.yaml');
  const directory = archive.write;
  if (!isWritableDirectory(directory)) return fail(describeUnwritable(directory));
  try {
    if (!exists(join(directory, markFileName))) initArchive(directory, postgres.data);
    if (site !== undefined) recordWriter(directory, site);
  } catch (error) {
    return fail(`${directory} cannot become the archive: ${formatError(error)}`);
  }
  const writer = `${hostname()}.${getOwnPid()}`;
  return archiveWithBacklog({ ...file, directory, writer }, addRenameFallback(nodeFileSystem));
}

function isWritableDirectory(directory: string): boolean {
  try {
    accessSync(`${directory}/`, constants.W_OK);
    return true;
  } catch {
    return false;
  }
}
