// The queries of verify's static checks. Each selects one JSON value, in the column `value`.
import { archiveStallSql } from '../../../lib/postgres/server/archiver.ts';
import { agentFilePattern } from '../../../meta/agent-names.ts';
import { agentSettings, checkedSettings } from '../setting-names.ts';
import { weakPasswordsQuery } from './passwords-query.ts';

/** Selects `ServerFacts`: the settings and the replication state of a server. */
export const serverFactsQuery = `SELECT json_strip_nulls(json_build_object(
  'standby', pg_is_in_recovery(),
  'settings', (SELECT json_object_agg(name, setting) FROM pg_settings WHERE name IN (${checkedSettings.map((name) => `'${name}'`).join(', ')})),
  'pendingRestart', (SELECT coalesce(json_agg(name), '[]') FROM pg_settings WHERE pending_restart),
  'fileErrors', (SELECT coalesce(json_agg(concat(sourcefile, ':', sourceline, ' ', name, ': ', error)), '[]') FROM pg_file_settings WHERE error IS NOT NULL AND error NOT LIKE '%could not be applied'),
  'outranking', (SELECT coalesce(json_agg(name || ' in ' || sourcefile || ' line ' || sourceline), '[]')
    FROM (SELECT *, max(seqno) OVER (PARTITION BY name) AS last FROM pg_file_settings WHERE name IN (${agentSettings.map((name) => `'${name}'`).join(', ')})) f
    WHERE seqno = last AND setting NOT IN ('', '0') AND sourcefile !~ '${agentFilePattern}'),
  'replayPaused', CASE WHEN pg_is_in_recovery() THEN pg_is_wal_replay_paused() ELSE false END,
  'behindBytes', CASE WHEN pg_is_in_recovery() AND pg_last_wal_receive_lsn() IS NOT NULL THEN greatest(0, pg_wal_lsn_diff(pg_last_wal_receive_lsn(), pg_last_wal_replay_lsn())) END,
  'streaming', (SELECT count(*) > 0 FROM pg_stat_wal_receiver WHERE status = 'streaming'),
  'databaseBytes', (SELECT sum(pg_database_size(oid)) FROM pg_database),
  'systemId', (SELECT system_identifier::text FROM pg_control_system()),
  'timeline', (SELECT CASE WHEN pg_is_in_recovery() THEN coalesce((SELECT received_tli FROM pg_stat_wal_receiver), timeline_id) ELSE ('x' || substr(pg_walfile_name(pg_current_wal_lsn()), 1, 8))::bit(32)::int END FROM pg_control_checkpoint()),
  'checksums', (SELECT data_page_checksum_version > 0 FROM pg_control_init()),
  'slots', (SELECT coalesce(json_agg(json_build_object('name', slot_name, 'active', active, 'walStatus', coalesce(wal_status, ''), 'synced', coalesce((to_jsonb(s)->>'synced')::bool, false))), '[]') FROM pg_replication_slots s WHERE NOT temporary),
  'tablespaces', (SELECT coalesce(json_agg(place), '[]') FROM (SELECT pg_tablespace_location(oid) AS place FROM pg_tablespace) s WHERE place LIKE '/%'),
  'passwords', (${weakPasswordsQuery}),
  'archiver', (SELECT json_build_object('last', coalesce(last_archived_wal, ''), 'failed', failed_count, 'stalledSeconds', ${archiveStallSql},
    'failing', coalesce(last_failed_time > coalesce(last_archived_time, '-infinity'), false)) FROM pg_stat_archiver))) AS value;
`;

/** Selects the path of the server's TLS certificate, if TLS is on. */
export const certificatePathQuery = `SELECT to_json(CASE WHEN setting LIKE '/%' THEN setting ELSE current_setting('data_directory') || '/' || setting END) AS value
  FROM pg_settings WHERE name = 'ssl_cert_file' AND current_setting('ssl') = 'on'`;

/** Selects the bytes of the databases' names, which may have any encoding. */
export const databasesQuery = `SELECT json_agg(encode(convert_to(datname, 'SQL_ASCII'), 'hex')) AS value
  FROM (SELECT datname FROM pg_database WHERE datallowconn ORDER BY 1 LIMIT 50) d`;

/**
 * Select the collations of a database whose recorded version differs from the version in this node's libraries.
 * Collations that no object uses are left out. The second query is about the database's default collation, and fails
 * before PostgreSQL 15.
 */
export const collationQueries = [
  `SELECT json_agg(one) AS value FROM (
  SELECT json_build_object('database', current_database(), 'collation', quote_ident(nspname) || '.' || quote_ident(collname),
    'recorded', collversion, 'actual', pg_collation_actual_version(c.oid)) AS one
  FROM pg_collation c JOIN pg_namespace n ON n.oid = collnamespace
  WHERE collversion IS DISTINCT FROM pg_collation_actual_version(c.oid) AND collversion IS NOT NULL
    AND EXISTS (SELECT FROM pg_depend WHERE refclassid = 'pg_collation'::regclass AND refobjid = c.oid)
  LIMIT 20) s`,
  `SELECT json_agg(json_build_object('database', datname, 'recorded', datcollversion, 'actual', pg_database_collation_actual_version(oid))) AS value
  FROM pg_database WHERE datname = current_database() AND datcollversion IS DISTINCT FROM pg_database_collation_actual_version(oid) AND datcollversion IS NOT NULL`,
] as const;
