// The scripts that read the extensions, locales, collations and settings of `postgres.source`, the existing database
// that a new region takes over. The scripts change nothing.
import { ownerShellFunctions } from '../../../lib/host/files/owner-script.ts';
import type { Argv } from '../../../lib/host/processes/exec.ts';
import { formatAssignments } from '../../../lib/host/processes/shell.ts';
import { limits } from '../../../lib/limits.ts';
import type { RegionContext } from '../../context.ts';
import { serviceUser } from '../../files/data-directory.ts';
import { tarFunctions, tarVariables } from '../../files/source/tar.ts';
import { formatConnectionString } from '../probe.ts';
import { configValuesFunction, includeNames } from '../../../lib/postgres/settings/config-scripts.ts';
import { formatPrivateConnection } from '../../files/private-socket.ts';

/** Prints a line `no-extension NAME` for each extension in the shell variable `extensions` that is not installed. */
const findMissingExtensionsScript = `# Debian, PGDG and EL have them in different directories.
for extension in $extensions; do
  installed=''
  for folder in "/usr/share/postgresql/$version/extension" "$bindir/../share/extension" /usr/share/pgsql/extension; do
    [ ! -e "$folder/$extension.control" ] || installed=yes
  done
  [ -n "$installed" ] || echo "no-extension $extension"
done
`;

/** The maximum number of bytes that the scripts read from one answer, or from all configuration files. */
const maxAnswerBytes = limits.sourceAnswer.max;

/**
 * Returns the query that describes the current database as one JSON object. The query works with PostgreSQL 9.2 and
 * later: it returns whole catalog rows, because their columns differ between versions. `actual`: the SQL expression for
 * the installed library's version of a collation, whose row has the alias `c`.
 */
const formatDescribeDatabaseSql = (
  actual: string,
): string => `SELECT row_to_json(r) FROM (SELECT row_to_json(d) AS entry,
  ARRAY(SELECT extname::text FROM pg_extension) AS extensions,
  (SELECT row_to_json(c) FROM pg_collation c WHERE c.oid < 16384 AND collname ~ '_.*[.]utf8$' LIMIT 1) AS initial,
  ARRAY(SELECT row_to_json(u) FROM (
    SELECT row_to_json(c) AS entry, ${actual} AS actual, array_length(names, 1) AS total, names[1:10] AS indexes
    FROM pg_collation c JOIN (
      SELECT used, array_agg(name ORDER BY name COLLATE "C") AS names FROM (
        SELECT DISTINCT unnest(indcollation) AS used, indexrelid::regclass::text AS name FROM pg_index JOIN pg_class x ON x.oid = indexrelid
        WHERE indexrelid >= 16384 AND relkind = 'i' AND relpersistence <> 't') i GROUP BY used) g ON used = c.oid) u) AS collations
FROM pg_database d WHERE datname = current_database()) r`;

/**
 * Returns the SQL expression for a collation's version in the server's installed libraries. `regionVersion`: the major
 * version of the region's new instance; undefined for a query of the source server. For the source the expression is
 * NULL, because the indexes will be used with the libraries of the region's nodes.
 */
function formatActualVersionSql(regionVersion: number | undefined): string {
  if (regionVersion === undefined) return 'NULL::text';
  const ofDatabase = regionVersion >= 15 ? 'pg_database_collation_actual_version(d.oid)' : 'NULL';
  return `CASE WHEN c.oid = 100 THEN ${ofDatabase} ELSE pg_collation_actual_version(c.oid) END`;
}

// Reads the settings from the configuration files. The query runs without cfha's PGOPTIONS, which would override the
// configured search_path. The source's search_path is then in effect and could lead to hostile functions, so every name
// is qualified with pg_catalog.
const settingsSql = `SELECT pg_catalog.row_to_json(r) FROM (SELECT name, pg_catalog.current_setting(name) AS value
FROM pg_catalog.pg_settings WHERE source OPERATOR(pg_catalog.=) 'configuration file') r`;

// A closed database cannot be asked, but its locale is known.
const closedDatabasesSql = `SELECT row_to_json(r) FROM (SELECT row_to_json(d) AS entry, '{}'::text[] AS extensions, NULL::text AS initial,
  '{}'::text[] AS collations FROM pg_database d WHERE NOT datallowconn AND datconnlimit <> -2 AND datname <> 'template0') r`;

// Prints a line `database BASE64` for each database, with the answer or the error. A password comes on standard input.
// The name of the database is passed in PGDATABASE, because the option -d would take a name with `=` for a connection
// string.
const askServerProgram = `bindir=$1 target=$2 sql=$3 settings=$4
IFS= read -r PGPASSWORD || :
export PGPASSWORD PGREQUIREAUTH='!password' PGCLIENTENCODING=UTF8 PGOPTIONS='-c statement_timeout=60s -c search_path=pg_catalog'
ask() { PGDATABASE=$1 timeout 70 "$bindir/psql" -XAtqw -d "$target" -c "$2" 2>&1 </dev/null | head -c ${maxAnswerBytes}; }
echo "glibc $(getconf GNU_LIBC_VERSION 2>/dev/null | cut -d ' ' -f 2)"
answer=$(ask postgres "SELECT 'name ' || translate(encode(convert_to(datname, 'SQL_ASCII'), 'base64'), chr(10), '') FROM pg_database
  WHERE datallowconn AND datconnlimit <> -2 AND datname <> 'template0' ORDER BY datname")
names=$(printf '%s\\n' "$answer" | sed -n 's/^name //p')
[ -n "$names" ] || { echo "database $(printf '%s' "$answer" | base64 -w0)"; exit 0; }
for name in $names; do
  name=$(printf '%s' "$name" | base64 -d; echo .)
  echo "database $(ask "\${name%.}" "$sql" | base64 -w0)"
done
answer=$(ask postgres "${closedDatabasesSql}")
[ -z "$answer" ] || echo "database $(printf '%s' "$answer" | base64 -w0)"
[ -z "$settings" ] || echo "settings $(PGOPTIONS=''; ask postgres "$settings" | base64 -w0)"`;

/**
 * The shell function `show FILE 0` prints a configuration file and its includes, in the order in which PostgreSQL reads
 * them.
 */
export const showConfigFunction = `${configValuesFunction}show() (
  [ "$2" -le 10 ] && [ -f "$1" ] && cd -- "$(dirname -- "$1")" || exit 0
  { cat -- "\${1##*/}"; echo; } | grep -av '^[[:space:]]*#' | while read -r line; do
    case $line in [Ii][Nn][Cc]*) found=$(printf '%s\\n' "$line" | config_values '${includeNames}') ;; *) found= ;; esac
    case $found in
      '') printf '%s\\n' "$line" ;;
      'include_dir '?*) for file in "\${found#* }"/*.conf; do show "$file" $(($2 + 1)); done ;;
      *) show "\${found#* }" $(($2 + 1)) ;;
    esac
  done
)
`;

// Prints the configuration of a data directory. Debian has the files below /etc.
const readSettingsProgram = `${showConfigFunction}main=$1/postgresql.conf
[ -f "$main" ] || main=/etc/postgresql/$(head -c 10 -- "$1/PG_VERSION" | tr -cd 0-9.)/main/postgresql.conf
show "$main" 0; show "$1/postgresql.auto.conf" 0`;

// Queries the server that runs on a data directory, at the port and the socket that postmaster.pid names.
const askLocalServerProgram = `pid=$(timeout 20 head -c 4096 -- "$1/postmaster.pid" 2>/dev/null); shift
PGPORT=$(printf '%s\\n' "$pid" | sed -n 4p); PGHOST=$(printf '%s\\n' "$pid" | sed -n 5p)
case $PGHOST in /*) export PGHOST PGPORT; exec sh -c "$@" ;; esac
echo "database $(echo 'its server does not run, or has no socket' | base64 -w0)"`;

/** The shell programs that the source script runs as the service user. */
const sourcePrograms = {
  asking: askServerProgram,
  locating: askLocalServerProgram,
  reading: readSettingsProgram,
} as const;

const sourceProgram = `
if [ -n "$server" ]; then
  printf '%s\\n' "$password" | feed_user "$user" timeout 600 sh -c "$asking" ask "$bindir" "$server" "$sql" "$settings"
elif [ -n "$data" ]; then
  as_user "$user" timeout 600 sh -c "$locating" locate "$data" "$asking" ask "$bindir" connect_timeout=10 "$sql" ''
  echo "files $(as_user "$user" timeout 60 sh -c "$reading" read "$data" 2>/dev/null | head -c ${maxAnswerBytes} | base64 -w0)"
elif [ -n "$file" ]; then
  open_tar "$file" "$user" "$bindir/pg_restore" --list 2>/dev/null | sed -n 's/^[0-9]*; [0-9]* [0-9]* EXTENSION - \\([^ ]*\\).*/extension \\1/p'
fi
echo end
`;

/**
 * Returns the script that reads the source on the first node. The script contains a password: pass it on standard input
 * only.
 */
export function formatSourceScript({ spec, layout, passwords }: RegionContext): string {
  const { dump, clone, dump_file: file = '' } = spec.postgres.source ?? {};
  const server = dump ?? clone;
  const variables = {
    server: server === undefined ? '' : formatConnectionString(server),
    password: passwords.source,
    data: findSourceDirectory({ spec, layout }),
    file,
    bindir: layout.bindir,
    user: serviceUser,
    sql: formatDescribeDatabaseSql(formatActualVersionSql(undefined)),
    settings: settingsSql,
    ...sourcePrograms,
    ...tarVariables,
  };
  return formatAssignments(variables) + ownerShellFunctions + tarFunctions + sourceProgram;
}

function findSourceDirectory({ spec, layout }: Pick<RegionContext, 'spec' | 'layout'>): string {
  const { source = {} } = spec.postgres;
  return source.in_place === true ? layout.data : (source.upgrade?.data ?? '');
}

type NewInstance = { readonly data: string; readonly port: number; readonly version: number };

/**
 * Returns the command that describes the databases of the region's new instance, for `parseSourceFacts`. Without
 * `instance`, the command describes the server at PGHOST and PGPORT.
 */
export function describeDatabasesArgv(bindir: string, instance?: NewInstance): Argv {
  const sql = formatDescribeDatabaseSql(formatActualVersionSql(instance?.version));
  const socket = instance === undefined ? '' : ` ${formatPrivateConnection(instance)}`;
  const program = `(${askServerProgram}) </dev/null\necho end`;
  return ['sh', '-euc', program, 'describe', bindir, `connect_timeout=10${socket}`, sql, ''];
}

/** Returns the script that prints a node's locales, and which of the given extensions the node lacks. */
export function formatSourceSupportScript({ layout }: RegionContext, extensions: readonly string[]): string {
  const variables = { bindir: layout.bindir, version: String(layout.version), extensions: extensions.join(' ') };
  return `${formatAssignments(variables)}${findMissingExtensionsScript}locale -a | sed 's/^/locale /'\necho end\n`;
}
