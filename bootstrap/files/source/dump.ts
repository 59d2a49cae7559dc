// Copies a running server into the new instance with pg_dump (`postgres.source.dump`). The server can have an earlier
// major version.
import type { Argv } from '../../../lib/host/processes/exec.ts';
import { quoted } from '../../../lib/host/processes/shell.ts';
import { disableStatementLoggingSql } from '../../../lib/postgres/sql/secret-statements.ts';
import { clientFunctions, roomFunctions, type PrivateServer } from './clients.ts';
import { comparisonFunctions } from './comparison.ts';
import {
  closeDatabasesSql,
  createGlobalsSql,
  createTablespaceSql,
  openDatabasesSql,
  readGlobalsSql,
  workDatabase,
} from './dump-sql.ts';
import { prologueSql } from './inventory-sql.ts';
import { listDestinationWords, listLocationsSql, tablespaceFunctions, type Destination } from './tablespaces.ts';
import { formatPrivateConnection } from '../private-socket.ts';

// `there` is the source server, and `here` the new instance. The password comes on standard input.
const prologue = `umask 077
IFS= read -r password
bindir=$1 data=$2 here=$3 there=$4
work=$data/cfha-dump
`;

// Some extensions can be created only while their library is preloaded. cfha.conf is included later, so the region
// file's settings prevail.
const preloadSql = `SELECT name || ' = ''' || replace(replace(replace(current_setting(name), chr(92), repeat(chr(92), 2)), chr(10), chr(92) || 'n'), chr(39), repeat(chr(39), 2)) || chr(39)
FROM pg_settings WHERE source IN ('configuration file', 'command line') AND (name = 'shared_preload_libraries' OR name LIKE '%.%')`;

const copyPreloadProgram = `${clientFunctions}IFS= read -r password
bindir=$1
run_sql "$4" postgres ${quoted(preloadSql)} >>"$2/postgresql.conf"`;

// Keeps the source's closed databases open until the program ends.
const openSourceProgram = `close_databases() { run_sql "$1" postgres ${quoted(closeDatabasesSql)}; }
trap 'close_databases "$there"' EXIT
trap 'exit 1' HUP INT PIPE TERM
run_sql "$there" postgres ${quoted(openDatabasesSql)}
`;

// The tablespaces are kept only if this node has a place for each. An error message could quote a statement with a
// password verifier, so psql runs with VERBOSITY=terse. The logging of failed statements is off too, because the CSV
// and JSON logs quote the statement at any verbosity.
const copyGlobalsProgram = `${tablespaceFunctions}${clientFunctions}${prologue}
rm -rf -- "$work"; mkdir -- "$work"
run_script "$there" postgres ${quoted(prologueSql + readGlobalsSql)} >"$work/globals"
run_sql "$there" postgres ${quoted(listLocationsSql)} >"$work/locations"
run_sql "$here" postgres "CREATE DATABASE \\"${workDatabase}\\" TEMPLATE template0 ENCODING 'SQL_ASCII' LOCALE 'C'"
load() { connect "$here" ${workDatabase} psql -Xq -v ON_ERROR_STOP=1 -v VERBOSITY=terse -c '${disableStatementLoggingSql}' "$@"; }
load -c 'CREATE UNLOGGED TABLE public.source (kind text, entry jsonb)' -c 'COPY public.source FROM STDIN' <"$work/globals"
while read -r oid location; do
  decode "$location"
  can_hold_tablespace "$(choose_location "$oid" "$decoded")" || : >"$work/no-tablespaces"
done <"$work/locations"
[ -e "$work/no-tablespaces" ] || while read -r oid location; do
  decode "$location"; stage_location "$oid" "$decoded"
  run_sql "$here" ${workDatabase} ${quoted(createTablespaceSql)} -v "id=$oid" -v "location=$staged"
done <"$work/locations"
load -c ${quoted(createGlobalsSql)}
rm -- "$work/globals"`;

// initdb's databases postgres and template1 are replaced, so that they get the source's encoding, owner, grants and
// settings. The directory format allows parallel jobs in pg_dump and pg_restore. Materialized views are filled last,
// and a failure is only reported. A view's query may need a foreign server or a search path, and the rows can be
// computed later.
const copyDatabasesProgram = `${clientFunctions}${roomFunctions}${prologue}${openSourceProgram}
jobs=$(nproc); [ "$jobs" -le 8 ] || jobs=8
flat=; [ ! -e "$work/no-tablespaces" ] || flat=--no-tablespaces
restore() { into=$1; shift; with_room "$data" become_client "$here" "$into" pg_restore --jobs="$jobs" \${flat:+"$flat"} "$@" "$work/dump"; }
copy_database() {
  own=; [ "$1" != postgres ] || own=--exclude-schema=cfha_jobs
  with_room "$data" become_client "$there" "$1" pg_dump --format=directory --jobs="$jobs" --lock-wait-timeout=60000 \${own:+"$own"} \\
    \${flat:+"$flat"} -f "$work/dump" 2>"$work/warnings" || { cat -- "$work/warnings" >&2; exit 1; }
  while IFS= read -r warning; do remark 'kept warning' "$1: $warning"; done <"$work/warnings"
  case $1 in postgres | template1) run_sql "$here" ${workDatabase} "ALTER DATABASE $1 IS_TEMPLATE false; DROP DATABASE $1" ;; esac
  "$bindir/pg_restore" --list --create "$work/dump" >"$work/entries"
  LC_ALL=C awk -v views="$work/views" '/^[0-9]+; [0-9]+ [0-9]+ MATERIALIZED VIEW DATA / { print >views; next } 1' "$work/entries" >"$work/objects"
  restore ${workDatabase} --create --exit-on-error --use-list="$work/objects"
  if [ -e "$work/views" ]; then
    restore "$1" --use-list="$work/views" 2>"$work/warnings" || remark 'kept warning' "$1: $(grep -m 1 . "$work/warnings")"
    rm -- "$work/views"
  fi
  rm -rf -- "$work/dump"
}
each_database "$there" copy_database
run_sql "$here" postgres 'DROP DATABASE "${workDatabase}"'`;

const compareProgram = `${comparisonFunctions}${prologue}${openSourceProgram}
print_inventories content "$there" "$work/source" "$here" "$work/result"
[ ! -e "$work/no-tablespaces" ] || LC_ALL=C sed -i '/^must\\ttablespace/d' "$work/source"
require_no_loss "$work/source" "$work/result" 'Stop the application that writes to the source, then run the same command again'
close_databases "$here"
rm -rf -- "$work"`;

type DumpEndpoints = { readonly server: PrivateServer; readonly source: string; readonly destination: Destination };

/**
 * Returns the commands that copy a running server into the new instance, and the one that compares both. The commands
 * run as the service user, and get the password for the source on standard input. `source`: the connection string of
 * the source server. `preload` runs before the instance starts.
 */
export function buildDumpArgvs({
  server,
  source,
  destination,
}: DumpEndpoints): Readonly<Record<'preload' | 'globals' | 'databases' | 'comparison', Argv>> {
  const words = [server.bindir, server.data, formatPrivateConnection(server), source];
  return {
    preload: ['sh', '-euc', copyPreloadProgram, 'dump-preload', ...words],
    globals: ['sh', '-euc', copyGlobalsProgram, 'dump-roles', ...listDestinationWords(destination), ...words],
    databases: ['sh', '-euc', copyDatabasesProgram, 'dump-databases', ...words],
    comparison: ['sh', '-euc', compareProgram, 'dump-compare', ...words],
  };
}
