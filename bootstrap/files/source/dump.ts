// Copies roles and databases into the new instance with pg_dump: from a running server (`postgres.source.dump`), or from a file
// (`postgres.source.dump_file`). The source server can have an earlier major version.
import type { Argv } from '../../../lib/host/processes/exec.ts';
import { rootScriptArgv } from '../../../lib/host/files/owner-script.ts';
import { disableStatementLoggingSql } from '../../../lib/postgres/sql/secret-statements.ts';
import { serviceUser } from '../data-directory.ts';
import { tarFunctions, tarVariables } from './tar.ts';

/**
 * The new PostgreSQL instance while bootstrap is still creating it. The instance listens only on a private socket in its own data
 * directory.
 */
export type PrivateServer = { readonly bindir: string; readonly data: string; readonly port: number };

// The shell function `there` runs a client program against the source server, and `here` against the new instance. Both functions pass the
// database name in PGDATABASE, because the option -d would take a name with `=` for a connection string. The password comes on standard
// input. PGOPTIONS sets only statement_timeout and search_path here. cfha's usual PGOPTIONS has further settings, which an old source
// server would reject as unknown.
const clientShellFunctions = `umask 077
IFS= read -r password
bindir=$1 data=$2 port=$3 source=$4
work=$data/cfha-dump
there() (
  export PGDATABASE="$1" PGPASSWORD="$password" PGREQUIREAUTH='!password' PGOPTIONS='-c statement_timeout=0 -c search_path=pg_catalog'
  program=$2; shift 2
  exec "$bindir/$program" -w -d "$source" "$@" </dev/null
)
here() (
  export PGDATABASE="$1" PGOPTIONS='-c statement_timeout=0 -c search_path=pg_catalog'
  program=$2; shift 2
  exec "$bindir/$program" -w -h "$data" -p "$port" "$@"
)
`;

// Prints one JSON object per line: a role, a membership, or a setting of a role. The query works with PostgreSQL 9.2 and later. A
// membership has the options inherit_option and set_option since version 16.
const readRolesSql = `COPY (
SELECT row_to_json(a) FROM pg_authid a WHERE rolname !~ '^pg_'
UNION ALL SELECT row_to_json(m) FROM (SELECT pg_get_userbyid(roleid) AS granted, pg_get_userbyid(member) AS member, row_to_json(g) AS options FROM pg_auth_members g) m
UNION ALL SELECT row_to_json(s) FROM (SELECT pg_get_userbyid(setrole) AS owner, unnest(setconfig) AS setting FROM pg_db_role_setting WHERE setdatabase = 0 AND setrole <> 0) s
) TO STDOUT`;

// Creates the source server's roles in the new instance. The role definitions are loaded as rows of a table, so neither psql nor the server
// can execute them as commands. The superuser of the new instance is not changed. Since version 16, several roles may have granted the same
// membership; the options of these grants are combined with OR. Each setting of a role is copied with set_config() and ALTER ROLE … SET …
// FROM CURRENT. `role` and `session_authorization` are set directly instead, because set_config() would change the user of the next
// statement.
const createRolesSql = `DO $do$
DECLARE one jsonb; name text; value text;
BEGIN
  FOR one IN SELECT entry FROM pg_temp.source WHERE entry ? 'rolname' AND entry->>'rolname' <> current_user LOOP
    name := one->>'rolname';
    EXECUTE format('CREATE ROLE %I', name);
    EXECUTE format('ALTER ROLE %I %s CONNECTION LIMIT %s PASSWORD %L VALID UNTIL %L', name,
      (SELECT string_agg(CASE WHEN (one->>key)::boolean THEN '' ELSE 'NO' END || word, ' ')
       FROM (VALUES ('rolsuper', 'SUPERUSER'), ('rolinherit', 'INHERIT'), ('rolcreaterole', 'CREATEROLE'), ('rolcreatedb', 'CREATEDB'),
         ('rolcanlogin', 'LOGIN'), ('rolreplication', 'REPLICATION'), ('rolbypassrls', 'BYPASSRLS')) known (key, word) WHERE one ? key),
      (one->>'rolconnlimit')::integer, one->>'rolpassword', coalesce(one->>'rolvaliduntil', 'infinity'));
  END LOOP;
  FOR one IN SELECT jsonb_build_object('granted', entry->'granted', 'member', entry->'member', 'admin', bool_or((entry#>>'{options,admin_option}')::boolean),
      'inherit', bool_or((entry#>>'{options,inherit_option}')::boolean), 'set', bool_or((entry#>>'{options,set_option}')::boolean))
    FROM pg_temp.source WHERE entry ? 'member' GROUP BY entry->'granted', entry->'member' LOOP
    EXECUTE format('GRANT %I TO %I', one->>'granted', one->>'member') || CASE
      WHEN one->>'set' IS NOT NULL THEN format(' WITH ADMIN %s, INHERIT %s, SET %s', one->>'admin', one->>'inherit', one->>'set')
      WHEN (one->>'admin')::boolean THEN ' WITH ADMIN OPTION' ELSE '' END;
  END LOOP;
  FOR one IN SELECT entry FROM pg_temp.source WHERE entry ? 'setting' LOOP
    name := split_part(one->>'setting', '=', 1);
    value := substr(one->>'setting', length(name) + 2);
    IF name IN ('role', 'session_authorization') THEN
      EXECUTE format('ALTER ROLE %I SET %I TO %L', one->>'owner', name, value);
    ELSE
      PERFORM set_config(name, value, true);
      EXECUTE format('ALTER ROLE %I SET %I FROM CURRENT', one->>'owner', name);
      PERFORM set_config('search_path', 'pg_catalog', true);
    END IF;
  END LOOP;
END $do$`;

// Copies the roles from the source server. An error message could quote a statement with a password verifier, so psql runs with
// VERBOSITY=terse. The logging of failed statements is off too, because the CSV and JSON logs quote the statement at any verbosity.
const copyRolesProgram = `${clientShellFunctions}
rm -rf -- "$work"; mkdir -- "$work"
there postgres psql -XAtq -v ON_ERROR_STOP=1 -c "$5" >"$work/roles"
here postgres psql -XAtq -v ON_ERROR_STOP=1 -v VERBOSITY=terse -c '${disableStatementLoggingSql}' \\
  -c 'CREATE TEMPORARY TABLE source (entry jsonb)' -c 'COPY pg_temp.source FROM STDIN' -c "$6" <"$work/roles"
rm -- "$work/roles"`;

// Copies each database from the source server. The database postgres is copied last and without --create, because it exists already in the
// new instance. The directory format allows parallel jobs in pg_dump and pg_restore.
const copyDatabasesProgram = `${clientShellFunctions}
jobs=$(nproc); [ "$jobs" -le 8 ] || jobs=8
there postgres psql -XAtq -v ON_ERROR_STOP=1 -c "SELECT datname FROM pg_database WHERE datallowconn AND NOT datistemplate ORDER BY datname = 'postgres', datname" >"$work/databases"
while IFS= read -r name; do
  there "$name" pg_dump --format=directory --jobs="$jobs" --lock-wait-timeout=60000 -f "$work/dump"
  set -- --create; [ "$name" != postgres ] || set --
  here postgres pg_restore --exit-on-error --no-tablespaces --jobs="$jobs" "$@" -d postgres "$work/dump" </dev/null
  rm -rf -- "$work/dump"
done <"$work/databases"`;

// Counts the rows of each table. Tables of extensions are left out, because their rows may differ between versions of an extension. With
// `\gexec`, psql sends the generated queries to the server unparsed, so a table name cannot inject a backslash command of psql.
const countRowsSql = `SELECT format('SELECT %L::text || count(*) FROM ONLY %I.%I', format('%I.%I: ', nspname, relname), nspname, relname)
FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace
WHERE relkind = 'r' AND nspname !~ '^pg_' AND nspname <> 'information_schema'
  AND NOT EXISTS (SELECT 1 FROM pg_depend WHERE classid = 'pg_class'::regclass AND objid = c.oid AND deptype = 'e')
ORDER BY (nspname || '.' || relname) COLLATE "C" \\gexec`;

const compareRowCountsProgram = `${clientShellFunctions}
printf '%s\\n' "$5" >"$work/count.sql"
while IFS= read -r name; do
  there "$name" psql -XAtq -v ON_ERROR_STOP=1 -f "$work/count.sql" >"$work/there"
  here "$name" psql -XAtq -v ON_ERROR_STOP=1 -f "$work/count.sql" >"$work/here" </dev/null
  cmp -s "$work/there" "$work/here" || {
    echo "database $name has different row counts at the source (<) and in the copy (>). Stop the application that writes to the source, then run the same command again" >&2
    diff "$work/there" "$work/here" | grep '^[<>]' | head -n 4 >&2
    exit 1
  }
done <"$work/databases"
rm -rf -- "$work"`;

type DumpEndpoints = { readonly server: PrivateServer; readonly source: string };

function listDumpArguments({ server, source }: DumpEndpoints): readonly string[] {
  return [server.bindir, server.data, String(server.port), source];
}

/**
 * Returns the shell programs that copy a running server into the new instance, with their arguments. The programs run as the service user,
 * in this order, and get the password for the source on standard input. `source`: the connection string of the source server.
 */
export function listDumpPrograms(from: DumpEndpoints): readonly { readonly summary: string; readonly argv: Argv }[] {
  const argv = (name: string, program: string, ...sql: readonly string[]): Argv => [
    'sh',
    '-euc',
    program,
    name,
    ...listDumpArguments(from),
    ...sql,
  ];
  return [
    { summary: 'copy the roles', argv: argv('dump-roles', copyRolesProgram, readRolesSql, createRolesSql) },
    { summary: 'copy the databases', argv: argv('dump-databases', copyDatabasesProgram) },
    {
      summary: 'compare the number of rows of each table',
      argv: argv('dump-compare', compareRowCountsProgram, countRowsSql),
    },
  ];
}

// Restores a file of pg_dump. The database owner is a superuser during the restore. This privilege is needed because a dump may contain
// extensions that only a superuser is allowed to create or comment on. The dump's entry for the schema public is skipped. A dump from
// before version 11 would try to create that schema, which exists already.
const restoreFileProgram = `${tarFunctions}opener=$1; file=$2; user=$3; bindir=$4; data=$5; port=$6; database=$7; owner=$8
role() { as_user "$user" env PGOPTIONS='-c search_path=pg_catalog' "$bindir/psql" -XAtqw -v ON_ERROR_STOP=1 -h "$data" -p "$port" -d postgres -c "ALTER ROLE \\"$owner\\" $1"; }
entries=$(open_tar "$file" "$user" "$bindir/pg_restore" --list)
printf '%s\\n' "$entries" | LC_ALL=C sed '/^[0-9]*; [0-9]* [0-9]* SCHEMA - public [^ ]*$/d' | feed_user "$user" tee -- "$data/cfha-entries" >/dev/null
role SUPERUSER
open_tar "$file" "$user" "$bindir/pg_restore" -w --use-list="$data/cfha-entries" --exit-on-error --no-owner --no-privileges --no-tablespaces --role="$owner" -h "$data" -p "$port" -d "$database"
role NOSUPERUSER
as_user "$user" rm -- "$data/cfha-entries"`;

type DumpFileRestore = { readonly file: string; readonly database: string; readonly owner: string };

/** Returns the command that restores a pg_dump archive into a database of the new instance. All restored objects belong to `owner`. */
export function restoreFileArgv({ bindir, data, port }: PrivateServer, restored: DumpFileRestore): Argv {
  const { file, database, owner } = restored;
  const words = [tarVariables.opener, file, serviceUser, bindir, data, String(port), database, owner] as const;
  return rootScriptArgv(restoreFileProgram, ['restore', ...words]);
}

/** Returns the command that collects the planner's statistics of all databases. Neither a dump nor pg_upgrade transfers the statistics. */
export function analyzeArgv({ bindir, data, port }: PrivateServer): Argv {
  return [`${bindir}/vacuumdb`, '-w', '-q', '--all', '--analyze-only', '-h', data, '-p', String(port)];
}
