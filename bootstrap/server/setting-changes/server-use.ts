// What a server uses of the things that its settings limit. The preflight compares that with the settings which the
// server will get.
import * as z from 'zod';
import { cleanLine } from '../../../lib/host/foreign-text.ts';
import { recordOf } from '../../../lib/record-schema.ts';

const name = z.string().transform((text) => cleanLine(text));
const count = z.number().nullish();

const slotSchema = z.object({
  name,
  logical: z.boolean(),
  /**
   * Whether a receiver is connected to the slot, or the slot is synchronised from the primary
   * (pg_replication_slots.synced).
   */
  inUse: z.boolean(),
  /** The WAL that the slot retains. */
  retainedBytes: count,
  idleSeconds: count,
});
export type ReplicationSlot = z.infer<typeof slotSchema>;

export const serverUseSchema = z.object({
  slots: z.array(slotSchema).readonly(),
  /** The application names of connected standbys and subscribers; base backups are left out. */
  receivers: z.array(name).readonly(),
  /** The names of the replication origins, from which this server receives changes by logical replication. */
  origins: z.array(name).readonly(),
  /** The words of synchronous_standby_names and synchronized_standby_slots. */
  awaited: z.array(z.string()).readonly().optional(),
  prepared: count,
  connections: count,
  /** Background workers, without those of parallel queries. */
  workers: count,
  /** Enabled subscriptions, each of which needs a worker. */
  subscriptions: count,
  segmentBytes: count,
  /** The limits in force, by name. */
  limits: recordOf(z.string()).optional(),
});
export type ServerUse = z.infer<typeof serverUseSchema>;

export const noUse: ServerUse = { slots: [], receivers: [], origins: [] };

/**
 * Counts the other sessions of clients. Works from PostgreSQL 9.2 on, and for a role that may not see the kinds of the
 * processes.
 */
export const countConnectionsSql = `(SELECT count(*) FROM pg_stat_activity a WHERE pid <> pg_backend_pid() AND datid IS NOT NULL
  AND usesysid IS NOT NULL AND row_to_json(a)::text !~ '"backend_type":"(?!client backend)')`;

// A background worker names its own kind, so these are all other kinds of processes.
const serverProcesses =
  '^(client backend|autovacuum .*|parallel worker|background writer|checkpointer|archiver|startup|wal(sender|receiver|writer|summarizer)|slotsync worker|io worker|logical replication (tablesync|parallel) worker)$';

/**
 * Returns the SQL expression for a `ServerUse`. Only a superuser may read which origins have a position; others count
 * all origins.
 */
export const formatServerUseSql = (isSuperuser: boolean): string => `json_build_object(
    'slots', ARRAY(SELECT json_build_object('name', slot_name, 'logical', slot_type = 'logical', 'inUse', active OR coalesce(to_jsonb(s)->>'synced', '') = 'true',
                     'retainedBytes', CASE WHEN pg_is_in_recovery() THEN greatest(pg_last_wal_receive_lsn(), pg_last_wal_replay_lsn()) ELSE pg_current_wal_lsn() END - restart_lsn,
                     'idleSeconds', extract(epoch FROM now() - (to_jsonb(s)->>'inactive_since')::timestamptz))
                   FROM pg_replication_slots s ORDER BY slot_name),
    'receivers', ARRAY(SELECT application_name FROM pg_stat_replication WHERE state <> 'backup' ORDER BY 1),
    'awaited', regexp_split_to_array(concat_ws(',', current_setting('synchronous_standby_names'), current_setting('synchronized_standby_slots', true)), '[", ()]+'),
    'origins', ARRAY(SELECT ${isSuperuser ? 'external_id FROM pg_replication_origin_status' : 'roname FROM pg_replication_origin'} ORDER BY 1),
    'prepared', (SELECT count(*) FROM pg_prepared_xacts),
    'connections', ${countConnectionsSql},
    'workers', (SELECT count(*) FROM pg_stat_activity WHERE backend_type !~ '${serverProcesses}'),
    'subscriptions', (SELECT count(*) FROM pg_subscription WHERE subenabled),
    'segmentBytes', pg_size_bytes(current_setting('wal_segment_size')),
    'limits', (SELECT json_object_agg(name, setting) FROM pg_settings WHERE name ~ '^max_|^wal_keep_size$|_slot_timeout$'))`;
