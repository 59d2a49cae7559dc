// Shell functions that run PostgreSQL's client programs during a move, as the service user. The functions work with
// servers from version 9.2 on.
import type { Argv } from '../../../lib/host/processes/exec.ts';
import { quoted } from '../../../lib/host/processes/shell.ts';
import { formatSessionOptions } from '../../../lib/postgres/client/session-settings.ts';
import { formatPrivateConnection, type PrivateSocket } from '../private-socket.ts';

/** The new PostgreSQL instance while bootstrap is still creating it. */
export type PrivateServer = PrivateSocket & { readonly bindir: string };

// cfha's usual settings include some that an old server would reject as unknown. The text of a value of the type money
// depends on lc_monetary, which pg_dump does not set.
const sessionOptions = formatSessionOptions({
  statement_timeout: '0',
  search_path: 'pg_catalog',
  role: 'none',
  default_transaction_read_only: 'off',
  default_transaction_isolation: 'read committed',
  lc_monetary: 'C',
});

// Switches off the time limits that only some versions have.
const noTimeoutsSql = `\\\\o /dev/null
SELECT set_config(name, '0', false) FROM pg_settings WHERE name IN ('lock_timeout', 'transaction_timeout', 'idle_session_timeout');
\\\\o`;

// Only 0 and 1 reach the script, because psql would execute commands in a variable that a server has filled.
const switchesProgram = `function set(name, on) { printf "\\\\set %s %d\\n", name, on }
NR == 1 { v = $1 + 0; set("v94", v >= 90400); set("v10", v >= 100000); set("v12", v >= 120000); set("v15", v >= 150000); set("v16", v >= 160000)
  set("super", $2 == "on"); set("counts", depth != "catalog"); set("hashes", depth == "content" && v >= 120000) }`;

// A database is invalid, with the connection limit -2, after an interrupted DROP DATABASE.
const listDatabasesSql = `SELECT translate(encode(textsend(datname::text), 'base64'), chr(10), '') FROM pg_database
  WHERE datallowconn AND datconnlimit <> -2 AND datname <> 'template0' ORDER BY datname`;

/** The shell function `remark KIND NAME`, which prints a line for `listMoveNotes`. */
export const remarkFunction = `remark() { printf 'remark %s\\t%s\\n' "$1" "$(printf '%s' "$2" | tr '\\t\\n' '??')"; }
`;

/**
 * Shell functions that need the variable `bindir`, and use `password` and the time limit `seconds` if these are set.
 * With the client encoding SQL_ASCII no server converts any text, so names and rows keep their bytes. The name of a
 * database is passed in PGDATABASE, because the option -d would take a name with `=` for a connection string.
 *
 * - `connect CONNECTION DATABASE PROGRAM …` runs a client program. `become_client` replaces the shell by that program.
 * - `run_sql CONNECTION DATABASE SQL …` runs a script of psql. Further arguments are options of psql.
 * - `run_script CONNECTION DATABASE SQL [DEPTH]` first sets the switches for `onlyIf`, by the server's version and the
 *   `InventoryDepth`.
 * - `each_database CONNECTION COMMAND …` runs the command with the name of each database that admits connections as its
 *   last argument.
 * - `decode BASE64` sets the variable `decoded`. `remarkFunction` is included.
 */
export const clientFunctions = `become_client() {
  export PGDATABASE="$2" PGPASSWORD="\${password:-}" PGREQUIREAUTH='!password' PGCLIENTENCODING="\${encoding:-SQL_ASCII}"
  export PGOPTIONS='${sessionOptions}'
  target="$1 keepalives_idle=60" program=$bindir/$3; shift 3
  exec \${seconds:+timeout "$seconds"} "$program" -w -d "$target" "$@"
}
connect() (become_client "$@")
run_sql() (
  target=$1 database=$2 sql=$3; shift 3
  printf '%s\\n' "${noTimeoutsSql}" "$sql" | connect "$target" "$database" psql -XAtq -v ON_ERROR_STOP=1 "$@" -f -
)
run_script() (
  traits=$(run_sql "$1" "$2" "SELECT current_setting('server_version_num'), current_setting('is_superuser')") || exit
  switches=$(printf '%s\\n' "$traits" | awk -F '|' -v depth="\${4:-catalog}" ${quoted(switchesProgram)})
  run_sql "$1" "$2" "$switches
$3"
)
decode() { decoded=$(printf '%s' "$1" | base64 -d; echo .); decoded=\${decoded%.}; }
each_database() (
  names=$(run_sql "$1" postgres "${listDatabasesSql}") || exit
  shift
  for name in $names; do decode "$name"; "$@" "$decoded"; done
)
${remarkFunction}`;

/**
 * The shell function `with_room DIRECTORY COMMAND …` runs a command that fills a data directory and its tablespaces.
 * The function ends the command when one of their file systems has less than 512 MB and less than a twentieth free. The
 * source may be using the same file system.
 */
export const roomFunctions = `find_full_volume() (
  for place in "$1" "$1"/pg_tblspc/*/; do
    [ ! -d "$place" ] || df -k --output=avail,size,target -- "$place" | awk 'NR == 2 && $1 < 524288 && $1 < $2 / 20 { sub("^[^/]*", ""); print }'
  done | head -n 1
)
with_room() (
  filled=$1; shift
  exec 3<&0
  "$@" <&3 3<&- &
  worker=$!
  until timeout --foreground 0.5 tail --pid="$worker" -s 0.02 -f /dev/null; do
    full=$(find_full_volume "$filled")
    [ -n "$full" ] || continue
    { ps -o pid= --ppid "$worker"; echo "$worker"; } | xargs kill
    wait
    echo "the copy was stopped, because $full is almost full. Enlarge that volume, then run the same command again" >&2
    exit 1
  done
  wait "$worker"
)
`;

// ANALYZE fails on an index whose function fails. The data are complete without statistics, so that is only reported.
const analyzeProgram = `${clientFunctions}bindir=$1 here=$2
analyze() { error=$(run_sql "$here" "$1" ANALYZE 2>&1) || remark 'lost statistics' "$1 ($error)"; }
each_database "$here" analyze`;

/**
 * Returns the command that collects the planner's statistics of all databases. Neither a dump nor pg_upgrade transfers
 * the statistics.
 */
export function analyzeArgv(server: PrivateServer): Argv {
  return ['sh', '-euc', analyzeProgram, 'analyze', server.bindir, formatPrivateConnection(server)];
}
