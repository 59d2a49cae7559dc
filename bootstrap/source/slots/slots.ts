// Reads the replication slots of an old server, and tells which of them a cutover carries.
import * as z from 'zod';
import type { Difference } from '../comparison/difference.ts';
import { runSql, selectRows, type Client } from '../copy/clients.ts';

export const slotSchema = z.object({
  name: z.string().regex(/^[a-z0-9_]+$/),
  /** Null for a physical slot. */
  database: z.string().nullable(),
  plugin: z.string().nullable(),
  /** What its consumer has confirmed. */
  position: z.string().regex(/^[0-9A-F]+\/[0-9A-F]+$/),
  retainedBytes: z.number(),
  /** Whether a receiver is connected that only stores the WAL, such as pg_receivewal or Barman. */
  isArchived: z.boolean(),
  isActive: z.boolean(),
});

export type Slot = z.infer<typeof slotSchema>;

/** For PostgreSQL 13 and later. A temporary or an invalidated slot has nothing that a consumer could continue from. */
export const slotsSql = `SELECT slot_name AS name, database, plugin, coalesce(confirmed_flush_lsn, restart_lsn) AS position, active AS "isActive",
  CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn() ELSE pg_current_wal_lsn() END - restart_lsn AS "retainedBytes",
  EXISTS (SELECT 1 FROM pg_stat_replication WHERE pid = active_pid AND state IN ('catchup', 'streaming') AND replay_lsn IS NULL) AS "isArchived"
FROM pg_replication_slots s WHERE NOT temporary AND restart_lsn IS NOT NULL AND wal_status <> 'lost'
  AND to_jsonb(s)->>'invalidation_reason' IS NULL ORDER BY 1`;

const earlySlotsSql = `SELECT slot_name AS name, database, plugin, restart_lsn AS position, active AS "isActive", 0 AS "retainedBytes",
  false AS "isArchived" FROM pg_replication_slots WHERE restart_lsn IS NOT NULL ORDER BY 1`;

export async function readSlots(client: Client): Promise<readonly Slot[]> {
  const version = Number(await runSql(client, 'postgres', 'SHOW server_version_num'));
  if (version < 90_400) return [];
  return selectRows(client, 'postgres', slotSchema, version < 130_000 ? earlySlotsSql : slotsSql);
}

/** The slot of a standby would only keep WAL in the region. `own`: the slots of the nodes. */
export const isCarriedSlot = (slot: Slot, own: readonly string[]): boolean =>
  !own.includes(slot.name) && (slot.plugin !== null || slot.isArchived);

type Fate = 'kept' | 'lost' | Readonly<{ own: readonly string[]; limitBytes: number | null }>;

function findLoss(slot: Slot, fate: Exclude<Fate, string>): Difference | undefined {
  const { name, retainedBytes, isActive } = slot;
  if (isCarriedSlot(slot, fate.own)) {
    if (retainedBytes <= (fate.limitBytes ?? Infinity)) return undefined;
    return {
      says: `the consumer of the slot ${name} is further behind than the region’s max_slot_wal_keep_size allows`,
      remedy: 'Let it catch up, or raise that limit in postgres.settings',
    };
  }
  // A connected standby has a finding of its own.
  if (isActive || fate.own.includes(name)) return undefined;
  return {
    says: `the physical slot ${name} has no receiver now, so the region does not get it`,
    remedy: `Start its pg_receivewal or Barman. If it served a standby, run on the old server: \`SELECT pg_drop_replication_slot('${name}')\``,
  };
}

export function listLostSlots(slots: readonly Slot[], fate: Fate): readonly Difference[] {
  if (fate === 'kept') return [];
  if (fate !== 'lost') return slots.flatMap((slot) => findLoss(slot, fate) ?? []);
  return slots.map(({ name }) => describeLostSlot(name));
}

export const describeLostSlot = (name: string): Difference => ({
  says: `the region does not get the replication slot ${name}, so its consumer would miss changes`,
  remedy:
    'Only a move with postgres.source.clone.follow carries slots. Otherwise drop the slot, and let its consumer start from the beginning',
});
