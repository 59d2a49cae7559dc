// Defines the SQL query of the agent's monitor action, and reads the result. One row has everything that the monitor
// needs.
import { OperationalError } from '../../host/processes/exec.ts';
import { parseJson } from '../../json.ts';
import { standbyLimitNames, readStandbyLimits, type StandbyLimits } from '../settings/standby-limits.ts';
import { parseLsn, type Lsn } from '../wal/lsn.ts';
import {
  requireRow,
  readBoolean,
  readList,
  readOptionalLsn,
  readOptionalNumber,
  readText,
  throwInvalidColumn,
  type Row,
} from '../client/row.ts';
import { selectOneSenderPerName } from './senders.ts';
import { readReplayDelay, replayDelayColumn, type ReplayDelay } from '../recovery/replay-delay.ts';
import { readSummarizerStatus, summarizerColumn, type SummarizerStatus } from '../summarizer/rule.ts';

/**
 * One standby in pg_stat_replication. `state` is undefined if the agent's role (parameter monitor_user) lacks
 * pg_monitor.
 */
export type StandbySender = {
  readonly applicationName: string;
  readonly state: string | undefined;
  readonly syncState: string | undefined;
  /** The end of the WAL that the standby has flushed to its disk. */
  readonly flushed: Lsn | undefined;
  /**
   * How long the standby took to flush the WAL that it has confirmed last: the wait of a commit. Missing on an idle
   * connection.
   */
  readonly flushLagMs?: number;
};

/**
 * The state of the replication slots. The agent reads it only if its parameter logical_slots is `synchronised`. Needs
 * PostgreSQL 17 or later.
 */
export type LogicalSlotStatus = {
  /** The setting synchronized_standby_slots. */
  readonly awaited: string;
  /** The physical slots that are in use now. */
  readonly active: readonly string[];
  /**
   * The logical failover slots that subscribers can continue to use on this server. On a standby, only synchronised
   * slots count.
   */
  readonly failover: readonly string[];
  /**
   * The logical slots that are not synchronised copies of a primary's slots. Unlike `ServerStatus.strayLogicalSlots`,
   * the list includes slots that are in use.
   */
  readonly own: readonly string[];
};

export type ServerStatus = {
  readonly inRecovery: boolean;
  readonly synchronousStandbyNames: string;
  readonly received: Lsn | undefined;
  readonly replayed: Lsn | undefined;
  /** The end of WAL of a primary; undefined on a standby. */
  readonly written: Lsn | undefined;
  readonly walReceiver: boolean;
  /** One sender for each name: see `selectOneSenderPerName`. */
  readonly senders: readonly StandbySender[];
  readonly physicalSlots: readonly string[];
  /** Inactive physical slots that have exceeded max_slot_wal_keep_size and retain no WAL any more. */
  readonly lostSlots: readonly string[];
  /**
   * Inactive logical slots, except those that are synchronised from the primary (column `synced`, PostgreSQL 17 and
   * later).
   */
  readonly strayLogicalSlots: readonly string[];
  /** The logical slots that outlive their sessions; undefined if there are none. */
  readonly lastingLogicalSlots?: readonly string[];
  /** The current timeline of a primary. On a standby, the newest timeline in pg_control or at the WAL receiver. */
  readonly timeline: number;
  readonly systemIdentifier: string;
  /**
   * True if this is a primary with synchronous replication whose checkpointer is idle, and so has processed any
   * configuration reload. Commits wait for a standby only after the checkpointer has processed the reload and set a
   * flag in shared memory. So a new synchronous_standby_names counts as in force only when the checkpointer is idle.
   */
  readonly checkpointerIdle: boolean;
  /** When the postmaster last read the configuration, in ms since 1970. */
  readonly configLoadedAtMs?: number | undefined;
  /**
   * This standby's values of max_connections and the other `StandbyLimits`; undefined unless replay is paused.
   * PostgreSQL pauses replay if one of these values is lower than the primary's.
   */
  readonly pausedWith?: StandbyLimits | undefined;
  readonly replayDelay?: ReplayDelay;
  /** The wait event of the startup process. Only a standby without a WAL receiver has it. */
  readonly startupWait?: string;
  /** Undefined before PostgreSQL 17. */
  readonly summarizer?: SummarizerStatus;
  /** Undefined unless the row comes from `serverStatusWithSlotsSql`. */
  readonly logicalSlots?: LogicalSlotStatus;
};

// The query takes the greatest timeline, because the WAL receiver reports a new timeline before pg_control has it.
// Without a WAL receiver the result can be outdated; see `findNewestWalTimeline` in ../wal/wal-files.ts.
const standbyTimelineSql = `greatest((select timeline_id from pg_control_checkpoint()),
 (select min_recovery_end_timeline from pg_control_recovery()), receiver.received_tli)`;

const limitsSql = `json_build_object(${standbyLimitNames.map((name) => `'${name}', current_setting('${name}')`).join(', ')})::text`;

// The columns of the status query, for PostgreSQL 12 and later. The CASE expressions avoid functions that fail in
// recovery. Each query runs in a new session, whose empty catalog caches make views slow. So the query avoids the views
// pg_stat_replication, pg_stat_activity, pg_stat_wal_receiver and pg_replication_slots, and calls their underlying
// functions. These functions take a third of the time of the views (`src/backend/catalog/system_views.sql`;
// docs/decisions/0011).
const statusColumns = `pg_is_in_recovery() as in_recovery,
 current_setting('synchronous_standby_names') as sync_names,
 pg_last_wal_receive_lsn()::text as received, pg_last_wal_replay_lsn()::text as replayed,
 case when pg_is_in_recovery() then null else pg_current_wal_lsn()::text end as written,
 receiver.pid is not null as wal_receiver,
 coalesce((select json_agg(json_build_array((select application_name from pg_stat_get_activity(w.pid)),
 upper(state), upper(sync_state), flush_lsn::text, extract(epoch from flush_lag))) from pg_stat_get_wal_senders() w), '[]')::text as senders,
 slots.physical::text as slots, slots.lost::text as lost_slots, slots.stray::text as stray_slots, slots.lasting::text as lasting_slots,
 case when pg_is_in_recovery() then ${standbyTimelineSql}
 else ('x' || left(pg_walfile_name(pg_current_wal_lsn()), 8))::bit(32)::int end as timeline,
 (select system_identifier::text from pg_control_system()) as system_identifier,
 case when pg_is_in_recovery() or current_setting('synchronous_standby_names') = '' then false else exists
 (select from pg_stat_get_activity(null) where backend_type = 'checkpointer' and wait_event in ('CheckpointerMain', 'CheckpointWriteDelay'))
 end as checkpointer_idle, 1000 * date_part('epoch', pg_conf_load_time()) as config_loaded_at,
 case when pg_is_in_recovery() then case when pg_is_wal_replay_paused() then ${limitsSql} end end as paused_with,
 case when pg_is_in_recovery() and receiver.pid is null then (select max(wait_event) from pg_stat_get_activity(null)
 where backend_type = 'startup' and wait_event_type <> 'Activity') end as startup_wait,
 ${replayDelayColumn},
 ${summarizerColumn}
 from pg_stat_get_wal_receiver() receiver,
 (select coalesce(json_agg(slot_name) filter (where slot_type = 'physical'), '[]') as physical,
 coalesce(json_agg(slot_name) filter (where slot_type = 'physical' and not active and to_jsonb(s)->>'wal_status' = 'lost'), '[]') as lost,
 coalesce(json_agg(slot_name) filter (where slot_type = 'logical' and not active and to_jsonb(s)->>'synced' is distinct from 'true'), '[]') as stray,
 json_agg(slot_name) filter (where slot_type = 'logical' and not temporary) as lasting
 from pg_get_replication_slots() s) slots`;

export const serverStatusSql = `select ${statusColumns}`;

/** The query `serverStatusSql` with additional columns for `LogicalSlotStatus`. */
export const serverStatusWithSlotsSql = `select current_setting('synchronized_standby_slots') as awaited_slots,
 (select json_build_object('active', coalesce(json_agg(slot_name) filter (where slot_type = 'physical' and active), '[]'),
 'failover', coalesce(json_agg(slot_name) filter (where failover and not temporary
 and invalidation_reason is null and (synced or not pg_is_in_recovery())), '[]'),
 'own', coalesce(json_agg(slot_name) filter (where slot_type = 'logical' and not synced), '[]')) from pg_get_replication_slots())::text as logical_slots,
 ${statusColumns}`;

/**
 * Returns the content of the row that `serverStatusSql` has selected. Throws `OperationalError` with the name of a
 * column that has an unexpected value.
 */
export function readServerStatus(answer: Row | undefined): ServerStatus {
  const row = requireRow(answer);
  return {
    inRecovery: readBoolean(row, 'in_recovery'),
    synchronousStandbyNames: readText(row, 'sync_names'),
    received: readOptionalLsn(row, 'received'),
    replayed: readOptionalLsn(row, 'replayed'),
    written: readOptionalLsn(row, 'written'),
    walReceiver: readBoolean(row, 'wal_receiver'),
    senders: readSenders(row),
    physicalSlots: readList(row, 'slots').map(String),
    lostSlots: readList(row, 'lost_slots').map(String),
    strayLogicalSlots: readList(row, 'stray_slots').map(String),
    ...(typeof row['lasting_slots'] === 'string' && {
      lastingLogicalSlots: readList(row, 'lasting_slots').map(String),
    }),
    timeline: readServerTimeline(row),
    systemIdentifier: readText(row, 'system_identifier'),
    checkpointerIdle: readBoolean(row, 'checkpointer_idle'),
    configLoadedAtMs: readOptionalNumber(row, 'config_loaded_at'),
    ...readPausedLimits(row),
    ...readReplayDelay(row),
    ...(typeof row['startup_wait'] === 'string' ? { startupWait: row['startup_wait'] } : {}),
    ...readSummarizerStatus(row),
    ...readLogicalSlots(row),
  };
}

function readLogicalSlots(row: Row): Pick<ServerStatus, 'logicalSlots'> {
  if (row['logical_slots'] === undefined) return {};
  const found = parseJson(readText(row, 'logical_slots')) as Readonly<Record<string, unknown>> | null;
  const readNames = (names: unknown) =>
    Array.isArray(names) ? names.map(String) : throwInvalidColumn('logical_slots', found);
  return {
    logicalSlots: {
      awaited: readText(row, 'awaited_slots'),
      active: readNames(found?.['active']),
      failover: readNames(found?.['failover']),
      own: readNames(found?.['own']),
    },
  };
}

function readPausedLimits(row: Row): Pick<ServerStatus, 'pausedWith'> {
  const value = row['paused_with'] ?? null;
  return value === null ? {} : { pausedWith: readStandbyLimits(parseJson(readText(row, 'paused_with'))) };
}

function readSenders(row: Row): readonly StandbySender[] {
  const senders = readList(row, 'senders').map(readSender);
  return selectOneSenderPerName(senders, ({ applicationName: name, state }) => ({ name, state }));
}

function readSender(entry: unknown): StandbySender {
  if (!Array.isArray(entry)) throw new OperationalError('a row of pg_stat_replication is not a list');
  const [name, state, sync, flushed, lag] = entry as unknown[];
  const selectText = (value: unknown) => (typeof value === 'string' ? value : undefined);
  return {
    applicationName: selectText(name) ?? '',
    state: selectText(state),
    syncState: selectText(sync),
    flushed: parseLsn(selectText(flushed) ?? ''),
    ...(typeof lag === 'number' ? { flushLagMs: lag * 1000 } : {}),
  };
}

function readServerTimeline(row: Row): number {
  const value = row['timeline'];
  return typeof value === 'number' && Number.isInteger(value) && value > 0
    ? value
    : throwInvalidColumn('timeline', value);
}
