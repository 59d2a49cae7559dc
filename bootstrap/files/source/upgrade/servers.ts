// Shell functions that run the second servers of an upgrade, by the rules of lib/postgres/second-server/settings.ts.
import { quoted, quotedFunction } from '../../../../lib/host/processes/shell.ts';
import { inheritedNames, leastSlots } from '../../../../lib/postgres/second-server/settings.ts';
import { confinementHint, missingFilePattern } from '../../../../lib/postgres/second-server/installation.ts';

// A server outlives a killed program, because pg_ctl gives it a session of its own. So does this watcher, which then
// stops the servers whose socket is in the work directory. The watcher looks twice, because a server that is just
// starting has not named its socket yet.
const stopServersProgram = `work=$1 bindir=$2; shift 2
for data; do
  [ "$(sed -n 5p "$data/postmaster.pid" 2>/dev/null)" != "$work" ] || "$bindir/pg_ctl" -D "$data" -m fast -w stop >/dev/null
done`;
const watcherProgram = `stopper=$1; tail --pid="$2" -s 0.1 -f /dev/null; shift 2
sh -c "$stopper" stop "$@"; sleep 2; sh -c "$stopper" stop "$@"; rm -rf -- "$1"`;

/** The settings that the new server takes from the old one, besides those with a dot in their names. */
export const upgradedNames: readonly string[] = [...inheritedNames, 'default_text_search_config'];

const selectLineSql = `SELECT name || ' = ''' || replace(replace(replace(setting, chr(92), repeat(chr(92), 2)), '''', ''''''), chr(10), chr(92) || 'n') || ''''`;

/** Prints those settings as lines of a configuration file. */
const inheritedSql = `${selectLineSql}
FROM pg_settings WHERE source = 'configuration file' AND (name LIKE '%.%' OR name IN ('${upgradedNames.join("', '")}')) ORDER BY name`;

/** Only this view has the settings that no loaded library defines. */
const customSql = `${selectLineSql} FROM pg_file_settings WHERE name LIKE '%.%' ORDER BY seqno`;

/** The shell function `origin_limit` prints how many replication origins the old server admits. */
export const originLimitFunction = `origin_limit() {
  if [ "$major" -lt 10 ]; then echo 0; elif [ "$major" -lt 18 ]; then configured max_replication_slots; else configured max_active_replication_origins; fi
}
`;

/**
 * Shell functions for a program that starts with `oldDataScript`, and has `clientFunctions`.
 *
 * - `begin_work` makes the directory `work` for sockets and logs, and `watch_servers DATA…` has those servers stopped
 *   when the program ends.
 * - `isolation MAJOR` prints the options that keep a server from archiving, subscribing and running jobs, and make it
 *   fit into the memory.
 * - `start_server BINDIR DATA OPTIONS` makes a server listen at `here`, and `stop_server BINDIR DATA` stops it.
 * - `print_inherited CONNECTION` and `print_limits` print settings for the new server.
 * - `print_origins MAJOR SLOTS` prints the setting that keeps room for the subscriptions of an old server with that
 *   max_replication_slots.
 */
export const serverFunctions = `${quotedFunction}begin_work() {
  umask 077; work=$(mktemp -d /dev/shm/cfha-upgrade.XXXXXX)
  # shellcheck disable=SC2034
  here="host=$work port=50432"
  export PGCTLTIMEOUT=604800 HOME="$work"
}
# shellcheck disable=SC2089,SC2090
watch_servers() {
  stopper=${quoted(stopServersProgram)} watched_a=$1 watched_b=\${2:-$1}
  setsid sh -c ${quoted(watcherProgram)} watch "$stopper" $$ "$work" "$bindir" "$watched_a" "$watched_b" </dev/null >/dev/null 2>&1 &
  watcher=$!
  trap 'cd /; sh -c "$stopper" stop "$work" "$bindir" "$watched_a" "$watched_b"; kill "$watcher"; rm -rf -- "$work"' EXIT
}
locating_options() { printf '%s' "-c $(quoted "config_file=$config") -c $(quoted "data_directory=$old")"; }
isolation() {
  printf ' -c %s' archive_mode=off synchronous_standby_names= autovacuum=off ssl=off external_pid_file= shared_buffers=128MB \\
    logging_collector=off log_destination=stderr lc_messages=C
  [ "$1" -lt 10 ] || printf ' -c %s' max_logical_replication_workers=0 max_worker_processes=0 huge_pages=off max_wal_size=4GB
  [ "$1" -ge 15 ] || printf ' -c %s' stats_temp_directory=pg_stat_tmp
}
try_server() {
  : >"$work/log"
  "$1/pg_ctl" -D "$2" -w -l "$work/log" -o "$3 -k $work -p 50432 -c listen_addresses=" start >/dev/null 2>&1
}
fail_confined() {
  if printf '%s\\n' "$1" | grep -Eq ${quoted(missingFilePattern.source)}; then fail "$1" ${quoted(confinementHint)}; fi
  fail "$1"
}
fail_with_log() { fail_confined "PostgreSQL does not start: $(tail -n 6 "$work/log" | grep -v 'system is shut down' | tr '\\n' ' ')"; }
start_server() { try_server "$@" || fail_with_log; }
stop_server() { "$1/pg_ctl" -D "$2" -w -m fast stop >/dev/null; }
larger() { if [ "$1" -gt "$2" ]; then echo "$1"; else echo "$2"; fi; }
print_inherited() {
  [ "$major" -lt 10 ] || run_sql "$1" postgres ${quoted(customSql)}
  run_sql "$1" postgres ${quoted(inheritedSql)}
}
# pg_dump locks all tables of a database at once. Each table has a file, and the lock table has that many entries for each connection.
print_limits() (
  connections=$(configured max_connections); connections=$(larger "$connections" 50); locks=$(configured max_locks_per_transaction)
  files=$(for folder in "$old/base" "$old"/pg_tblspc/*/"PG_$version"_*; do [ ! -d "$folder" ] || find "$folder/" -type f ! -name '*[_.]*' -printf .; done | wc -c)
  echo "max_connections=$connections"; echo "max_locks_per_transaction=$(larger "$locks" $((2 * files / connections + 64)))"
)
print_slots() (
  slots=$(larger "$2" ${leastSlots})
  echo "max_replication_slots = $slots"; echo 'wal_level = logical'
  [ "$1" -lt 18 ] || echo "max_active_replication_origins = $slots"
)
print_origins() { [ "$1" -lt 18 ] || [ "$2" -le 10 ] || echo "max_active_replication_origins = $2"; }
${originLimitFunction}`;
