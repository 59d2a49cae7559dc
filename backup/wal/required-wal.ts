// Queries the role of the PostgreSQL server on this node, and which WAL that server and its standbys may still need.
import {
  requireRow,
  readBoolean,
  readList,
  readLsn,
  readCount,
  readText,
  throwInvalidColumn,
  type Row,
} from '../../lib/postgres/client/row.ts';
import { archiveStallSql } from '../../lib/postgres/server/archiver.ts';
import { parseLsn, type Lsn } from '../../lib/postgres/wal/lsn.ts';

/** A standby or a slot, and the LSN from which it needs WAL. `from` is undefined until a standby reports an LSN. */
export type WalRequirement = { readonly who: string; readonly from: Lsn | undefined };

export type ServerWalState = {
  readonly inRecovery: boolean;
  readonly systemId: string;
  readonly timeline: number;
  readonly segmentBytes: number;
  /**
   * The LSN where recovery would start after a crash: that of a primary's last checkpoint, or of a standby's last
   * restartpoint.
   */
  readonly restart: Lsn;
  readonly standbys: readonly WalRequirement[];
  readonly slots: readonly WalRequirement[];
  /** The number of base backups that are running. */
  readonly backups: number;
  readonly archiver: ArchiverState;
};

export type ArchiverState = {
  /** The number of files that wait to be archived. */
  readonly waiting: number;
  /** The file that could not be archived; undefined if a file has been archived since that failure. */
  readonly failing: string | undefined;
  /** How long the oldest file has waited, if the archiver is stalled. */
  readonly stalledSeconds?: number | undefined;
  /** The last file for which archive_command has reported a success. */
  readonly last?: string | undefined;
  /** True if archive_mode is off. */
  readonly isOff?: true | undefined;
};

// This query works on PostgreSQL 13 and later. The WAL sender of a base backup has no LSNs, so it is counted in
// `backups` and not listed in `standbys`.
export const serverWalStateSql = `select pg_is_in_recovery() as in_recovery,
 (select system_identifier::text from pg_control_system()) as system_id,
 case when pg_is_in_recovery() then greatest((select timeline_id from pg_control_checkpoint()), (select received_tli from pg_stat_wal_receiver))
 else ('x' || left(pg_walfile_name(pg_current_wal_lsn()), 8))::bit(32)::int end as timeline,
 (select bytes_per_wal_segment from pg_control_init()) as segment_bytes,
 (select redo_lsn::text from pg_control_checkpoint()) as restart,
 coalesce((select json_agg(json_build_array(coalesce(nullif(application_name, ''), client_addr::text, 'pid ' || pid),
  coalesce(least(write_lsn, flush_lsn, replay_lsn), sent_lsn)::text)) from pg_stat_replication where state <> 'backup'), '[]')::text as standbys,
 coalesce((select json_agg(json_build_array(slot_name, restart_lsn::text)) from pg_replication_slots where restart_lsn is not null), '[]')::text as slots,
 (select count(*) from pg_stat_progress_basebackup)::int as backups,
 (select count(*) from pg_ls_archive_statusdir() where name like '%.ready')::int as waiting,
 ${archiveStallSql} as stalled, (select last_archived_wal from pg_stat_archiver) as last, current_setting('archive_mode') as mode,
 (select last_failed_wal from pg_stat_archiver where last_failed_time > coalesce(last_archived_time, '-infinity')) as failing`;

/** Returns the content of the row that `serverWalStateSql` has selected. */
export function parseServerWalState(answer: Row | undefined): ServerWalState {
  const row = requireRow(answer);
  return {
    inRecovery: readBoolean(row, 'in_recovery'),
    systemId: readText(row, 'system_id', /^\d{1,20}$/),
    timeline: readCount(row, 'timeline'),
    segmentBytes: readCount(row, 'segment_bytes'),
    restart: readLsn(row, 'restart'),
    standbys: readWalRequirements(row, 'standbys'),
    slots: readWalRequirements(row, 'slots'),
    backups: readCount(row, 'backups'),
    archiver: readArchiverState(row),
  };
}

function readArchiverState(row: Row): ArchiverState {
  const { failing, stalled, last, mode } = row;
  return {
    waiting: readCount(row, 'waiting'),
    failing: typeof failing === 'string' ? failing : undefined,
    stalledSeconds: typeof stalled === 'number' ? stalled : undefined,
    last: typeof last === 'string' ? last : undefined,
    isOff: mode === 'off' || undefined,
  };
}

function readWalRequirements(row: Row, column: string): readonly WalRequirement[] {
  return readList(row, column).map((entry) => {
    const [who, from] = Array.isArray(entry) ? (entry as unknown[]) : [];
    if (typeof who !== 'string') return throwInvalidColumn(column, entry);
    // An invalid LSN throws instead of being skipped. This standby or slot might need the oldest WAL, and pruning must
    // not remove that WAL.
    return { who, from: typeof from === 'string' ? (parseLsn(from) ?? throwInvalidColumn(column, entry)) : undefined };
  });
}
