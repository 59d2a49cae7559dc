// Tests whether a server's archiver works, and ends the first segment of a new timeline.
import { describeSessionFailure } from '../client/failure.ts';
import { openSession, type ConnectionTarget } from '../client/session.ts';

/** SQL for whether the server archives its WAL. A standby does so only with archive_mode = always. */
export const isArchivingSql = `(current_setting('archive_mode') = 'always' or (current_setting('archive_mode') = 'on' and not pg_is_in_recovery()))`;

/**
 * SQL for the seconds that the oldest file has waited for a stalled archiver; null if the archiver keeps up.
 * pg_stat_archiver counts no failure if archive_command is missing, is killed or hangs, so only the `.ready` files show
 * such a stall. The archiver is stalled if
 * - a file has waited for five minutes,
 * - files have waited for a minute in which none was archived, or
 * - 32 files have piled up since the last success. The times of the files have whole seconds, hence the margins.
 */
export const archiveStallSql = `(select extract(epoch from now() - oldest)::int
 from (select count(*) as files, min(modification) as oldest from pg_ls_archive_statusdir() where name like '%.ready') waiting, pg_stat_archiver
 where ${isArchivingSql} and (oldest < now() - interval '5 min'
 or (oldest is not null and greatest(oldest, last_archived_time) < now() - interval '1 min')
 or (files >= 32 and oldest < now() - interval '3 s' and coalesce(last_archived_time < oldest + interval '1 s', true))))`;

/**
 * How long a promotion waits for the switch, in ms: long enough for a refusal. The server completes the switch without
 * its client.
 */
const switchWaitMs = 20;

/**
 * SQL for whether the WAL has reached the last eighth of its segment. The former timeline may then end in a record
 * whose rest was never written to the next segment, as after a full disk. A server that has the start of that record
 * asks for the next segment, and does not stream before the primary has started it (WaitForWALToBecomeAvailable).
 */
const isNearSegmentEndSql = `((pg_walfile_name_offset(pg_current_wal_insert_lsn())).file_offset
 > (select setting::int / 8 * 7 from pg_settings where name = 'wal_segment_size'))`;

/**
 * Ends the current segment of a server that has just been promoted, if it archives or the segment is nearly full.
 * Until that segment is archived, no restore can reach the new timeline, or the last commits before it. Returns why the
 * server was not reached or has refused; never throws.
 */
export async function switchFirstSegment(target: ConnectionTarget): Promise<string | undefined> {
  try {
    const session = await openSession({
      ...target,
      connectMs: 2000,
      timeoutMs: switchWaitMs,
      settings: { statement_timeout: '0' },
    });
    return await session
      .query(`select pg_switch_wal() where ${isArchivingSql} or ${isNearSegmentEndSql}`)
      .then(() => undefined, describeRefusal)
      .finally(session.end);
  } catch (error) {
    return describeSessionFailure(error).message;
  }
}

function describeRefusal(error: unknown): string | undefined {
  const { kind, message } = describeSessionFailure(error);
  return kind === 'hung' ? undefined : message;
}
