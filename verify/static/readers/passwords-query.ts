// A query for passwords and lines of pg_hba.conf that are weaker than SCRAM.

/**
 * Selects one JSON value with roles and lines. The value has at most 100 roles and 100 lines, because the size
 * of the answer is limited. The query skips lines for local connections, and `trust` lines that require a
 * client certificate. The view pg_hba_file_rules shows the file, not the rules that the postmaster has loaded.
 * https://www.postgresql.org/docs/current/view-pg-hba-file-rules.html
 */
export const weakPasswordsQuery = `SELECT json_build_object(
    'roles', (SELECT coalesce(json_agg(rolname), '[]') FROM (SELECT rolname FROM pg_authid WHERE rolcanlogin AND rolpassword LIKE 'md5%' ORDER BY rolname LIMIT 100) r),
    'lines', (SELECT coalesce(json_agg(json_build_object('line', coalesce(to_jsonb(l)->>'file_name', 'pg_hba.conf') || ' line ' || line_number, 'method', auth_method)), '[]')
      FROM (SELECT * FROM pg_hba_file_rules WHERE type <> 'local' AND auth_method IN ('md5', 'password', 'trust')
        AND address NOT IN ('127.0.0.1', '::1', 'samehost')
        AND NOT (auth_method = 'trust' AND array_to_string(coalesce(options, '{}'), ' ') LIKE '%clientcert=verify%') ORDER BY line_number LIMIT 100) l))`;
