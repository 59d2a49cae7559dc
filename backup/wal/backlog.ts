// Archives the segments that wait behind the one that PostgreSQL has asked for, so that a backlog does not cost a
// process for each segment. Each segment is marked `.done` once it is on the archive's disk. PostgreSQL then skips it:
// pgarch.c, pgarch_readyXlog.
import { dirname, join } from 'node:path';
import { monotonicMs } from '../../lib/host/clock.ts';
import { readTextIfSmall } from '../../lib/host/files/bounded-read.ts';
import { isOwnAncestor, readOwnVariable } from '../../lib/host/processes/processes.ts';
import { parsePidFile } from '../../lib/postgres/server/pidfile.ts';
import { isSegmentName } from '../../lib/postgres/wal/wal-files.ts';
import { aheadVariable } from '../../meta/wal/archive.ts';
import { archiveFile, type ArchiveCommandArguments } from './archive.ts';
import type { FileSystem } from './disk.ts';
import { ExpectedError, formatError, type WalOutcome } from './outcome.ts';

/**
 * No further segment is started after this time. The archiver notices a reload or a new history file only between
 * calls.
 */
const aheadMs = 1000;

/**
 * Returns true if the administrator allows work ahead, and the archiver of the running server is the caller. The
 * permission is needed because the rest of an archive_command, such as a second copy, does not run for those segments.
 * The agent also runs archive_command, for a former primary, whose later segments must stay out of the archive.
 */
function mayWorkAhead(wal: string): boolean {
  if (readOwnVariable(aheadVariable) !== 'on') return false;
  const postmaster = parsePidFile(readTextIfSmall(join(wal, '../postmaster.pid'), 4096) ?? '');
  return postmaster !== undefined && isOwnAncestor(postmaster.pid);
}

/** Returns a function that tells whether the call may begin a further segment. */
function limitWorkAhead(wal: string): () => boolean {
  const untilMs = monotonicMs() + aheadMs;
  return () => monotonicMs() < untilMs && mayWorkAhead(wal);
}

/**
 * Archives a file, and then the segments behind it. The exit code is that of the first file. A failure of a later one
 * only ends the call: that segment still waits, and PostgreSQL asks for it next.
 */
export function archiveWithBacklog(
  request: ArchiveCommandArguments,
  disk: FileSystem,
  mayContinue = limitWorkAhead(dirname(request.path)),
): WalOutcome {
  const outcome = archiveFile(request, disk);
  if (outcome.code !== 0 || !isSegmentName(request.name)) return outcome;
  try {
    if (mayContinue()) workAhead(request, disk, mayContinue);
    return outcome;
  } catch (error) {
    return { code: 0, says: `${request.name} is archived, but the work ahead has stopped: ${formatError(error)}` };
  }
}

function workAhead(request: ArchiveCommandArguments, disk: FileSystem, mayContinue: () => boolean): void {
  const wal = dirname(request.path);
  const status = join(wal, 'archive_status');
  for (const name of selectSegmentsAhead(disk.readdirSync(status), request.name)) {
    const { code, says } = archiveFile({ ...request, path: join(wal, name), name }, disk);
    if (code !== 0) throw new ExpectedError(says);
    disk.renameSync(join(status, `${name}.ready`), join(status, `${name}.done`));
    if (!mayContinue()) return;
  }
}

/**
 * Returns the segments that the archiver would take next, up to any other kind of file. The last of them is left to the
 * archiver, so that last_archived_wal in pg_stat_archiver names it in the end. `marks`: the names in archive_status.
 */
function selectSegmentsAhead(marks: readonly string[], current: string): readonly string[] {
  const waiting = marks.flatMap((mark) => /^(.+)\.ready$/.exec(mark)?.[1] ?? []).sort();
  if (waiting[0] !== current || waiting.some((name) => name.endsWith('.history'))) return [];
  const other = waiting.findIndex((name) => !isSegmentName(name));
  return waiting.slice(1, (other < 0 ? waiting.length : other) - 1);
}
