// SQL fragments for the facts from which feed/rules/continuity.ts decides whether the global database has missed
// changes of a region.
import * as z from 'zod';
import { parseFeedRecord } from '../rules/continuity.ts';

/**
 * Selects the timeline of a primary, or 0 on a standby. The WAL file name is used, because pg_control shows a new
 * timeline only after the next checkpoint.
 */
export const timelineSql = `case when pg_is_in_recovery() then 0 else ('x' || left(pg_walfile_name(pg_current_wal_lsn()), 8))::bit(32)::int end`;

/**
 * The arguments of json_build_object that select the system identifier and the timeline. `systemAndTimelineShape`
 * validates the result.
 */
export const systemAndTimelineSql = `'system', (select system_identifier::text from pg_control_system()), 'timeline', ${timelineSql}`;
export const systemAndTimelineShape = { system: z.string().regex(/^-?\d{1,20}$/), timeline: z.int() };

/**
 * Selects the database of the slot `s`; null if it is the session's database. Each database of a server sees all slots.
 */
export const otherSlotDatabaseSql = `(select nullif(datname, current_database()) from pg_database where oid = s.datoid)`;

/**
 * Selects whether the primary is configured so that a slot is copied to the standbys, by PostgreSQL 17 and later or by
 * pg_failover_slots. The enclosing query must give the slot the alias `s`.
 */
export const isSlotOnStandbysSql = `(coalesce(to_jsonb(s)->>'failover' = 'true' and current_setting('sync_replication_slots', true) = 'on', false)
 or exists (select from pg_settings where name = 'shared_preload_libraries' and setting like '%pg_failover_slots%'))`;

/** Selects the SQL comment on the subscription with the alias `s`. `feedRecordSchema` parses that comment. */
export const feedRecordSql = `obj_description(s.oid, 'pg_subscription')`;
export const feedRecordSchema = z.string().nullable().transform(parseFeedRecord);
