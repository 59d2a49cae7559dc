// Keeps statements with a password out of the server's log and statistics views.

/**
 * A superuser sends these statements before a statement with a password or a verifier. These statements must be sent as
 * a separate query, because the server records the text of a query before running it. Without these statements, the log
 * would show the password after an error, a slow statement or a termination. Roles with `pg_read_all_stats`, such as
 * the role of `cfha serve`, could also read the password in `pg_stat_activity` and `pg_stat_statements`.
 * https://www.postgresql.org/docs/current/runtime-config-logging.html
 */
export const disableStatementLoggingSql =
  'set log_min_messages = panic; set log_min_error_statement = panic; set track_activities = off; set pg_stat_statements.track_utility = off';
