// Decides how much WAL a site retains, so that pg_rewind can later rewind a former primary. A physical replication slot
// retains this WAL. No standby streams through the slot, so PostgreSQL never advances it, and `cfha sites watch` does
// that instead. The standby site has such a slot too. After a promotion of that site, the rewound former primary needs
// WAL from before the promotion.
import {
  requireRow,
  readBoolean,
  readLsn,
  readOptionalLsn,
  readText,
  type Row,
} from '../../lib/postgres/client/row.ts';
import { formatLsn, type Lsn } from '../../lib/postgres/wal/lsn.ts';
import { formatSize } from '../../lib/units/size.ts';
import { retentionSlotName } from '../../meta/consumer-slots.ts';
import type { LogLine } from '../rules/facts.ts';

/**
 * The state of the slot that retains WAL for the other site, with the settings and LSNs that decide how far the slot
 * may advance.
 */
export type RetainedWal = {
  /** max_slot_wal_keep_size in bytes; undefined if it has no limit. */
  readonly limit: bigint | undefined;
  /** max_wal_size in bytes: roughly the largest amount of WAL between two checkpoints. */
  readonly most: bigint;
  readonly slot:
    | {
        readonly from: Lsn | undefined;
        readonly lost: boolean;
        /** Whether the slot is not cfha's: it is logical, or a receiver uses it. */ readonly foreign: boolean;
      }
    | undefined;
  /** The redo LSN of the last checkpoint or restartpoint, where crash recovery would start. */
  readonly redo: Lsn;
  /** The LSN of the last checkpoint's record, from which pg_rewind would start to read the WAL. */
  readonly checkpoint: Lsn;
  readonly inRecovery: boolean;
  /** The end of WAL on this site. */
  readonly end: Lsn;
  /** The LSN up to which the other site has flushed this site's WAL; undefined if the other site does not stream. */
  readonly flushed: Lsn | undefined;
};

export type SlotStep =
  { readonly do: 'make slot' } | { readonly do: 'drop slot' } | { readonly do: 'move slot'; readonly to: Lsn };

/** Returns the next change to the slot that retains WAL for pg_rewind; undefined if the slot needs no change. */
export function decideSlotStep(wal: RetainedWal): SlotStep | undefined {
  const { limit, slot } = wal;
  if (slot === undefined) return limit === undefined ? undefined : { do: 'make slot' };
  if (slot.foreign) return undefined;
  // Without max_slot_wal_keep_size, the slot would fill the primary's disk while the other site is down.
  return limit === undefined ? { do: 'drop slot' } : decideSlotAdvance(slot, findFirstNeededLsn(wal));
}

function decideSlotAdvance(
  { from, lost }: NonNullable<RetainedWal['slot']>,
  to: Lsn | undefined,
): SlotStep | undefined {
  if (to === undefined) return undefined;
  // An invalidated slot stays until the other site streams again, so that `cfha status` reports that the retained
  // WAL is lost. Then the slot is dropped here, and the next update creates a new slot.
  if (lost) return { do: 'drop slot' };
  return from !== undefined && from < to ? { do: 'move slot', to } : undefined;
}

/**
 * Returns a log line if no WAL is retained for the other site, the limit is too small, or the slot was just created.
 * Otherwise returns undefined.
 */
export function createRetentionLogLine(wal: RetainedWal, step: SlotStep | undefined): LogLine | undefined {
  const { limit, slot } = wal;
  const obstacle = findRetentionObstacle(summarizeRetention(wal));
  if (obstacle !== undefined) return ['WARNING', `WAL for the other site: ${obstacle}`];
  if (slot?.lost !== true && isLimitBelowMaxWalSize(wal))
    return [
      'WARNING',
      `WAL for the other site: max_slot_wal_keep_size is ${formatSize(Number(limit))}, ${limitTooSmallText}`,
    ];
  return step?.do === 'make slot' ? ['INFO', 'From now on WAL is retained for the other site'] : undefined;
}

const limitTooSmallText =
  'less than max_wal_size: the retained WAL may be lost between two checkpoints. Set max_slot_wal_keep_size higher';

function isLimitBelowMaxWalSize({ limit, most }: Pick<RetainedWal, 'limit' | 'most'>): boolean {
  return limit !== undefined && limit < most;
}

/**
 * Returns the first LSN that pg_rewind could need; undefined if that LSN is unknown. pg_rewind starts at the last
 * checkpoint that both sites have. So a primary returns its redo LSN only after the other site has flushed the last
 * checkpoint record.
 */
function findFirstNeededLsn({ inRecovery, redo, checkpoint, flushed }: RetainedWal): Lsn | undefined {
  return inRecovery || (flushed !== undefined && flushed > checkpoint) ? redo : undefined;
}

/**
 * The retained WAL as `cfha status --json` prints it. Sizes are in bytes. `from`: the first retained LSN; null if
 * no WAL is retained. `limit`: null if unlimited.
 */
export type RetentionStatus = {
  readonly from: string | null;
  readonly bytes: string;
  readonly limit: string | null;
  readonly lost: boolean;
  /**
   * Whether max_slot_wal_keep_size is smaller than max_wal_size, so that the slot may be lost between two checkpoints.
   */
  readonly small: boolean;
  readonly foreign: boolean;
};

export function summarizeRetention({ slot, limit, most, end }: RetainedWal): RetentionStatus {
  const { from, lost, foreign } = slot ?? { from: undefined, lost: false, foreign: false };
  return {
    from: from === undefined ? null : formatLsn(from),
    bytes: String(from === undefined || end < from ? 0n : end - from),
    limit: limit === undefined ? null : String(limit),
    lost,
    small: isLimitBelowMaxWalSize({ limit, most }),
    foreign,
  };
}

/** Returns why no WAL is retained for the other site, and the remedy; undefined if WAL is retained. */
function findRetentionObstacle({ limit, lost, foreign }: RetentionStatus): string | undefined {
  if (foreign)
    return `none is retained: another program uses the slot ${retentionSlotName}. Drop the slot if it is not needed`;
  if (limit === null)
    return 'none is retained: max_slot_wal_keep_size has no limit, and the disk could fill. Set a limit';
  if (lost)
    return `the retained WAL is lost: it exceeded the ${formatSize(Number(limit))} of max_slot_wal_keep_size (or idle_replication_slot_timeout of PostgreSQL 18 has invalidated the slot)`;
  return undefined;
}

export function formatRetention(status: RetentionStatus): string {
  const { from, bytes, limit, small } = status;
  const obstacle = findRetentionObstacle(status);
  if (obstacle !== undefined) return `WAL for the other site: ${obstacle}`;
  const most = `at most ${formatSize(Number(limit ?? '0'))}${small ? `, ${limitTooSmallText}` : ''}`;
  return from === null
    ? 'no WAL is retained for the other site yet. If this lasts, see journalctl -u cfha-global-watch'
    : `${formatSize(Number(bytes))} of WAL for the other site, from ${from}; ${most}`;
}

/**
 * Returns the query for WAL limits, checkpoints and the retention slot. `others`: the application_name of each host of
 * the other site.
 */
export function buildRetentionSql(others: readonly string[]): string {
  const names = others.map((name) => `'${name.replaceAll("'", "''")}'`).join(', ');
  return `select (select setting from pg_settings where name = 'max_slot_wal_keep_size') as limit_mb,
 (select setting from pg_settings where name = 'max_wal_size') as most_mb,
 pg_is_in_recovery() as in_recovery,
 case when pg_is_in_recovery() then pg_last_wal_replay_lsn() else pg_current_wal_lsn() end::text as wal_end,
 control.redo_lsn::text as redo, control.checkpoint_lsn::text as checkpoint,
 (select max(flush_lsn)::text from pg_stat_replication where application_name in (${names})) as flushed,
 slot.slot_name, slot.restart_lsn::text as kept_from, slot.wal_status,
 slot.slot_type <> 'physical' or slot.active as is_foreign
 from pg_control_checkpoint() control left join pg_replication_slots slot on slot_name = '${retentionSlotName}'`;
}

export function formatSlotSql(step: SlotStep): string {
  if (step.do === 'make slot') return `select pg_create_physical_replication_slot('${retentionSlotName}', true)`;
  if (step.do === 'drop slot') return `select pg_drop_replication_slot('${retentionSlotName}')`;
  return `select pg_replication_slot_advance('${retentionSlotName}', '${formatLsn(step.to)}')`;
}

/** Parses the result row of `buildRetentionSql`. Throws `OperationalError` if a column is invalid. */
export function parseRetainedWal(answer: Row | undefined): RetainedWal {
  const row = requireRow(answer);
  return {
    inRecovery: readBoolean(row, 'in_recovery'),
    limit: readMaxSlotWalBytes(row),
    most: readMegabytesAsBytes(row, 'most_mb'),
    redo: readLsn(row, 'redo'),
    checkpoint: readLsn(row, 'checkpoint'),
    end: readLsn(row, 'wal_end'),
    flushed: readOptionalLsn(row, 'flushed'),
    slot:
      row['slot_name'] === retentionSlotName
        ? {
            from: readOptionalLsn(row, 'kept_from'),
            lost: row['wal_status'] === 'lost',
            foreign: row['is_foreign'] === true,
          }
        : undefined,
  };
}

function readMaxSlotWalBytes(row: Row): bigint | undefined {
  return row['limit_mb'] === '-1' ? undefined : readMegabytesAsBytes(row, 'limit_mb');
}

function readMegabytesAsBytes(row: Row, column: string): bigint {
  return BigInt(readText(row, column, /^\d{1,12}$/)) * 1_048_576n;
}
