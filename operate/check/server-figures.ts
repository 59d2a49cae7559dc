// Queries the connection and archiver statistics of the local PostgreSQL server. Only `cfha check` needs these values.
import type { Row } from '../../lib/postgres/client/session.ts';
import { archiveStallSql, isArchivingSql } from '../../lib/postgres/server/archiver.ts';

/** The connection and archiver statistics of the local PostgreSQL server. */
export type ServerFigures = {
  readonly connections: number;
  /** max_connections minus the connections that are reserved for superusers. */
  readonly maxConnections: number;
  /** False if the server archives nothing: archive_mode is off, or this is a standby that does not archive. */
  readonly archives: boolean;
  /** The number of complete WAL files that are not in the archive yet. */
  readonly waitingFiles: number;
  /** True if the last attempt of archive_command failed, or if the archiver is stalled. */
  readonly archiveFails: boolean;
};

export const serverFiguresSql = `select
 (select count(*)::int from pg_stat_activity where backend_type = 'client backend') as connections,
 current_setting('max_connections')::int - current_setting('superuser_reserved_connections')::int as max_connections,
 ${isArchivingSql} as archives,
 (select count(*)::int from pg_ls_archive_statusdir() where name like '%.ready') as waiting,
 (select coalesce(last_failed_time > coalesce(last_archived_time, '-infinity'), false) from pg_stat_archiver)
 or ${archiveStallSql} is not null as fails`;

/** Parses a row of `serverFiguresSql`; undefined if a column is missing or has the wrong type. */
export function parseServerFigures(row: Row | undefined): ServerFigures | undefined {
  const {
    connections,
    max_connections: maxConnections,
    archives,
    waiting: waitingFiles,
    fails: archiveFails,
  } = row ?? {};
  const numbers =
    typeof connections === 'number' && typeof maxConnections === 'number' && typeof waitingFiles === 'number';
  if (!numbers || typeof archives !== 'boolean' || typeof archiveFails !== 'boolean') return undefined;
  return { connections, maxConnections, archives, waitingFiles, archiveFails };
}
