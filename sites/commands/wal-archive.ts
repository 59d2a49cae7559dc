// Copies WAL files into the archive of this site (archive_command: `cfha sites archive-wal %p %f`), with the same checks as
// `cfha wal archive` in a region.
// https://www.postgresql.org/docs/current/continuous-archiving.html
import { accessSync, constants } from 'node:fs';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { exists } from '../../lib/host/files/disk.ts';
import { getOwnPid } from '../../lib/host/processes/processes.ts';
import { initArchive } from '../../wal/archive-changes.ts';
import { markFileName } from '../../wal/archive-contents/mark.ts';
import { archiveFile } from '../../wal/archive.ts';
import { nodeFileSystem } from '../../wal/disk.ts';
import { formatError } from '../../wal/outcome.ts';
import { addRenameFallback } from '../archive/file-system.ts';
import { hasHadOwnArchive } from '../archive/records.ts';
import { recordWriter } from '../archive/writers.ts';
import type { LogLine } from '../rules/facts.ts';
import type { PairHost } from '../config/site.ts';

type ArchiveOptions = Pick<PairHost, 'spec' | 'site'> & { readonly say: (line: LogLine) => void };

/** Archives one WAL file. Returns the exit code for PostgreSQL: 0 allows PostgreSQL to remove the file, 1 makes PostgreSQL try again. */
export function archiveWalFile(options: ArchiveOptions, [path, name]: readonly string[]): 0 | 1 {
  const { say } = options;
  const excuse = findReasonNotToArchive(options);
  if (excuse !== undefined) {
    say(excuse);
    return 0;
  }
  const problem =
    path === undefined || name === undefined
      ? 'archive-wal needs two arguments: %p %f'
      : copyToArchive(options, { path, name });
  if (problem !== undefined) say(['ERROR', problem]);
  return problem === undefined ? 0 : 1;
}

/**
 * Returns a log line if this host skips archiving; otherwise undefined. A second site may have been set up without an archive. Such a site
 * reports success to PostgreSQL, because WAL would otherwise fill its disk after a failover.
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

/** Returns why the copy failed; undefined if the archive has the file. Initialises the archive if this is its first file. */
function copyToArchive({ spec: { archive, postgres }, site }: ArchiveOptions, file: { path: string; name: string }) {
  if (archive === undefined) return 'archive.write is not set in global.yaml';
  const directory = archive.write;
  if (!isWritableDirectory(directory)) return describeUnwritable(directory);
  try {
    if (!exists(join(directory, markFileName))) initArchive(directory, postgres.data);
    if (site !== undefined) recordWriter(directory, site);
  } catch (error) {
    return `${directory} cannot become the archive: ${formatError(error)}`;
  }
  const writer = `${hostname()}.${getOwnPid()}`;
  return archiveFile({ ...file, directory, writer }, addRenameFallback(nodeFileSystem)).says;
}

function isWritableDirectory(directory: string): boolean {
  try {
    accessSync(`${directory}/`, constants.W_OK);
    return true;
  } catch {
    return false;
  }
}
