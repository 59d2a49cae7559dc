// Implements restore_command for a site of a pair, which has two archives: its own, and a read-only copy (mirror) of
// the other site's archive. Either archive may be missing or out of date, or may hold WAL that a failover has
// abandoned. docs/decisions/0035.
import { join } from 'node:path';
import type { WalHeader } from '../../lib/postgres/wal/wal-header.ts';
import { parseWalName } from '../../lib/postgres/wal/wal-names.ts';
import { isOwnSegment, isOwnTimeline, readHistory, readServerHistory } from './archive-contents/lineage.ts';
import { readSystemIdentifier } from './archive-contents/mark.ts';
import { readStoredHeader } from './archive-contents/stored-file.ts';
import type { FileSystem } from './disk.ts';
import { ExpectedError, formatError, type WalOutcome } from './outcome.ts';
import { restoreFile, selectErrorExitCode, type RestoreRequest } from './restore.ts';

export type MirrorRequest = Omit<RestoreRequest, 'requester' | 'systemId'> & {
  readonly mirror: string;
  /** The data directory of the server that requests the file; undefined if the caller is not a PostgreSQL server. */
  readonly data: string | undefined;
};

/**
 * Copies a file from this site's archive or, failing that, from the local copy of the other site's archive. If neither
 * has a usable file, returns the errors of both.
 */
export function restoreFromEitherArchive(request: MirrorRequest, disk: FileSystem): WalOutcome {
  // A standby restores no history file, because it gets the primary's history files over its replication connection. An
  // archived file may come from a server that was promoted by mistake, and would prevent the standby's next start.
  if (request.standby && parseWalName(request.name)?.kind === 'history') return { code: 1 };
  const failures: WalOutcome[] = [];
  for (const directory of new Set([request.directory, request.mirror])) {
    const outcome = restoreUnlessAbandoned({ ...request, directory }, disk);
    if (outcome.code === 0) return outcome;
    failures.push(outcome);
  }
  const code = Math.max(...failures.map((one) => one.code));
  const messages = failures.flatMap(({ says }) => says ?? []);
  return messages.length === 0 ? { code } : { code, says: messages.join('; ') };
}

/**
 * Copies a file from one archive. A segment that a failover has left outside the server's timeline history counts as
 * missing.
 */
function restoreUnlessAbandoned(request: MirrorRequest, disk: FileSystem): WalOutcome {
  const { name, directory, standby, data } = request;
  try {
    // For a standby, a missing archive directory is not an error. The copy of the other site's archive may become
    // available later, and the pair's first site may have no such copy.
    if (standby && !disk.existsSync(join(directory, name))) return { code: 1 };
    if (isAbandonedSegment(request, disk)) return { code: 1 };
    // A standby checks the file against its own system identifier, not against cfha-archive.json. That file is missing
    // in an archive that was created by cfha 1.0.0, or by Red Hat's `pgsql-*` scripts for CloudForms.
    const systemId = standby && data !== undefined ? readSystemIdentifier(disk, data) : undefined;
    return restoreFile({ ...request, systemId }, disk);
  } catch (error) {
    return { code: selectErrorExitCode(standby), says: `${name}: ${formatError(error)}` };
  }
}

/**
 * Returns true for a segment outside the history of the requesting server. If PostgreSQL cannot find a segment of a new
 * timeline, it requests the same segment of the previous timeline. PostgreSQL would then replay commits that the former
 * primary wrote after the timelines had forked. Throws for WAL of another database cluster.
 */
function isAbandonedSegment({ name, directory, data }: MirrorRequest, disk: FileSystem): boolean {
  const wal = parseWalName(name);
  const file = join(directory, name);
  if (data === undefined || wal?.kind !== 'segment' || !disk.existsSync(file)) return false;
  const { segmentBytes } = readVerifiedHeader(disk, file, readSystemIdentifier(disk, data));
  const own = readServerHistory(disk, data);
  const archived = readHistory(disk, directory, wal.timeline);
  return !isOwnSegment(own, name, segmentBytes) || !isOwnTimeline(own, archived ?? own);
}

/** Returns the header of a segment. Throws unless the file is WAL of the system `systemId`. */
function readVerifiedHeader(disk: FileSystem, file: string, systemId: string): WalHeader {
  const header = readStoredHeader(disk, file);
  if (header === undefined) throw new ExpectedError(`${file} is not a WAL segment`);
  if (header.systemId !== systemId)
    throw new ExpectedError(`${file} is WAL of system ${header.systemId}, which is not the system of this server`);
  return header;
}
