// Ends the sessions of a standby that block WAL replay. With max_standby_streaming_delay = -1, such sessions can block
// replay for ever.
// https://www.postgresql.org/docs/current/hot-standby.html#HOT-STANDBY-CONFLICT

/** True for a startup process that a session blocks. PostgreSQL 19 has renamed the event BufferPin to BufferCleanup. */
export const waitsForSessionSql = `(wait_event like 'RecoveryConflict%' or wait_event in ('BufferPin', 'BufferCleanup') or wait_event_type = 'Lock')`;

// PostgreSQL does not report the blocking session for every kind of conflict. So if recovery is waiting, this statement
// terminates all sessions that are in a transaction. The statement needs the wait events of PostgreSQL 13 and later to
// detect that recovery is waiting.
export const terminateConflictingSessionsSql = `select count(pg_terminate_backend(pid))::int as ended from pg_stat_activity
 where backend_type = 'client backend' and pid <> pg_backend_pid() and xact_start is not null
 and exists (select from pg_stat_activity where backend_type = 'startup'
 and ${waitsForSessionSql})`;
