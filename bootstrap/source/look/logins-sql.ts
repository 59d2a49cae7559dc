// The query for the applications of a running source. It works with PostgreSQL 9.2 and later.

/**
 * The sessions, except those of this host's own probes, and the owners of databases. Without pg_read_all_stats, the
 * addresses are null.
 */
export const loginRowsSql = `SELECT usename, datname, client_addr FROM pg_stat_activity
    WHERE datname IS NOT NULL AND usename IS NOT NULL AND (usename <> session_user OR client_addr <> inet_client_addr()) AND (usename <> 'postgres' OR client_addr IS NOT NULL)
  UNION SELECT rolname, datname, NULL FROM pg_database JOIN pg_roles r ON r.oid = datdba
    WHERE rolcanlogin AND datallowconn AND NOT datistemplate AND 'postgres' NOT IN (rolname, datname)`;
