// Reads a site's own WAL archive, its mirror (read-only copy) of the other site's archive, and the state of its
// PostgreSQL. The caller must switch to the service user before it reads an archive.
import { join } from 'node:path';
import { exists } from '../../lib/host/files/disk.ts';
import { readBoolean } from '../../lib/postgres/client/row.ts';
import { query } from '../../lib/postgres/client/session.ts';
import { findSegmentBytes } from '../../backup/wal/administration.ts';
import { readBackupCatalog, type BackupCatalog } from '../../backup/wal/archive-contents/backups.ts';
import { listArchive, type ArchiveListing } from '../../backup/wal/archive-contents/listing.ts';
import { markFileName, readArchiveMark } from '../../backup/wal/archive-contents/mark.ts';
import { nodeFileSystem } from '../../backup/wal/disk.ts';
import { formatError } from '../../backup/wal/outcome.ts';
import { parseServerWalState, serverWalStateSql, type ServerWalState } from '../../backup/wal/required-wal.ts';
import type { Site } from '../config/site.ts';
import { buildLocalConnectionTarget, readLivePidFile } from '../site/local-server.ts';
import { selectFirstRow } from '../wal-retention/slot.ts';

export type ArchiveContents = {
  readonly directory: string;
  readonly systemId: string;
  readonly segmentBytes: number;
  readonly listing: ArchiveListing;
  readonly catalog: BackupCatalog;
};

export type UnreadableArchive = { readonly directory: string; readonly problem: string };

export function readArchiveContents(directory: string): ArchiveContents | UnreadableArchive {
  if (!exists(join(directory, markFileName)))
    return { directory, problem: `no ${markFileName}: not mounted, not readable, or nothing has been archived yet` };
  try {
    const { systemId } = readArchiveMark(nodeFileSystem, directory);
    const listing = listArchive(directory);
    const segmentBytes = findSegmentBytes(directory, listing);
    return { directory, systemId, segmentBytes, listing, catalog: readBackupCatalog(directory) };
  } catch (error) {
    return { directory, problem: formatError(error) };
  }
}

/**
 * `isStreaming`: the server has received a message from its primary, so its pg_wal has the primary's timeline history.
 */
export type SiteServer = ServerWalState & { readonly isStreaming: boolean };

const siteServerSql = `select *, exists (select from pg_stat_wal_receiver where status = 'streaming' and latest_end_lsn is not null) as streaming
 from (${serverWalStateSql}) state`;

/** Returns the WAL state of this site's PostgreSQL; undefined if PostgreSQL does not run or is starting. */
export async function querySiteServer(site: Pick<Site, 'spec' | 'user'>): Promise<SiteServer | undefined> {
  const target = buildLocalConnectionTarget(site, readLivePidFile(site));
  if (target === undefined) return undefined;
  const [answer] = await query({ ...target, timeoutMs: 20_000 }, (rows) =>
    rows.length === 0 ? siteServerSql : undefined,
  );
  const row = selectFirstRow(answer);
  return row && { ...parseServerWalState(row), isStreaming: readBoolean(row, 'streaming') };
}
