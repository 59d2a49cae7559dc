// SQL fragments that read the facts for feed/rules/continuity.ts.
import * as z from 'zod';
import { parseFeedRecord } from '../rules/continuity.ts';

/**
 * Selects the timeline of a primary, or 0 on a standby. The WAL file name is used, because pg_control shows a new timeline only after the
 * next checkpoint.
 */
export const timelineSql = `case when pg_is_in_recovery() then 0 else ('x' || left(pg_walfile_name(pg_current_wal_lsn()), 8))::bit(32)::int end`;

/** Arguments of json_build_object for `lineageShape`. */
export const lineageSql = `'system', (select system_identifier::text from pg_control_system()), 'timeline', ${timelineSql}`;
export const lineageShape = { system: z.string().regex(/^-?\d{1,20}$/), timeline: z.int() };

/**
 * Selects whether the standbys have a synchronised copy of the slot with the SQL alias `s`, through the slot synchronisation of PostgreSQL
 * 17 or through pg_failover_slots.
 */
export const isSlotOnStandbysSql = `(coalesce(to_jsonb(s)->>'failover' = 'true' and current_setting('sync_replication_slots', true) = 'on', false)
 or exists (select from pg_settings where name = 'shared_preload_libraries' and setting like '%pg_failover_slots%'))`;

/** Selects the SQL comment on the subscription with the alias `s`. `recordSchema` parses that comment. */
export const recordSql = `obj_description(s.oid, 'pg_subscription')`;
export const recordSchema = z.string().nullable().transform(parseFeedRecord);
