// The part of the probe script that tests `postgres.source.upgrade`. obstacle.ts does the same for a node call, so this
// file goes with the probe script.
import { formatCommandLine, quoted, quotedFunction } from '../../../../lib/host/processes/shell.ts';
import { volumeFunctions } from '../../../../lib/postgres/data/volumes.ts';
import { confinementHint, missingFilePattern } from '../../../../lib/postgres/second-server/installation.ts';
import { formatSettings, leastSlots } from '../../../../lib/postgres/second-server/settings.ts';
import type { RegionContext } from '../../../context.ts';
import { clientFunctions } from '../clients.ts';
import { upgradedNames } from './inherited-names.ts';
import { confineToDataArgv, listOldDataWords, oldDataScript } from './old-data.ts';

/**
 * For a program that has `volumeFunctions`. A size is a line with a number of kilobytes, a blank and a directory, which
 * need not exist.
 *
 * - `print_sizes DATA TARGET` prints the sizes of a copy of DATA in the directory TARGET, with the tablespaces in their
 *   locations.
 * - `require_room` reads sizes, and exits unless each file system has room for its sum.
 */
const sizeFunctions = `size_of() { du -skLc -- "$@" | tail -n 1 | cut -f 1; }
print_sizes() (
  echo "$(size_of "$1/base" "$1/global") $2"
  for link in "$1"/pg_tblspc/[0-9]*; do
    [ ! -L "$link" ] || printf '%s %s\\n' "$(size_of "$link/PG_$(version_of "$1")"_*)" "$(location_of "$(link_target "$link")")"
  done
)
require_room() {
  while read -r size place; do
    while [ ! -d "$place" ]; do place=$(dirname -- "$place"); done
    printf '%s %s %s %s\\n' "$(stat -Lc %d -- "$place")" "$size" "$(free_kb "$place")" "$place"
  done | awk '{ needed[$1] += $2; free[$1] = $3; device = $1; sub(/^[^ ]* [^ ]* [^ ]* /, ""); place[device] = $0 }
    END { for (device in needed) if (needed[device] > free[device]) {
      printf "a copy of the data needs %d MB with its margin on the file system of %s, but only %d MB are free\\n", needed[device] / 1024, place[device], free[device] / 1024
      exit 1 } }' >&2
}
`;

// A server outlives a killed program, because pg_ctl gives it a session of its own. So does this watcher, which then
// stops the servers whose socket is in the work directory. The watcher looks twice, because a server that is just
// starting has not named its socket yet.
const stopServersProgram = `work=$1 bindir=$2; shift 2
for data; do
  [ "$(sed -n 5p "$data/postmaster.pid" 2>/dev/null)" != "$work" ] || "$bindir/pg_ctl" -D "$data" -m fast -w stop >/dev/null
done`;
const watcherProgram = `stopper=$1; tail --pid="$2" -s 0.1 -f /dev/null; shift 2
sh -c "$stopper" stop "$@"; sleep 2; sh -c "$stopper" stop "$@"; rm -rf -- "$1"`;

const selectLineSql = `SELECT name || ' = ''' || replace(replace(replace(setting, chr(92), repeat(chr(92), 2)), '''', ''''''), chr(10), chr(92) || 'n') || ''''`;

/** Prints those settings as lines of a configuration file. */
const inheritedSql = `${selectLineSql}
FROM pg_settings WHERE source = 'configuration file' AND (name LIKE '%.%' OR name IN ('${upgradedNames.join("', '")}')) ORDER BY name`;

/** Only this view has the settings that no loaded library defines. */
const customSql = `${selectLineSql} FROM pg_file_settings WHERE name LIKE '%.%' ORDER BY seqno`;

/** The shell function `origin_limit` prints how many replication origins the old server admits. */
const originLimitFunction = `origin_limit() {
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
const serverFunctions = `${quotedFunction}begin_work() {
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

const installerSql = 'SELECT rolname FROM pg_catalog.pg_roles WHERE oid OPERATOR(pg_catalog.=) 10';

// $added: the administrator's settings as lines of a configuration file. The old server gets those that it knows and
// that have a plain value. These must be on its command line, and pg_upgrade passes that through two shells.
// pg_upgrade works only as the superuser that initdb has created, which may have any name. No other user of the host
// can enter $work.
const oldServerFunctions = `prepare_old_options() {
  echo 'local all all trust' >"$work/hba.conf"; : >"$work/ident.conf"
  limits=$(print_limits); origins=$(origin_limit)
  options="$(locating_options) -c hba_file=$work/hba.conf -c ident_file=$work/ident.conf$(isolation "$major")"
  for setting in $limits $(printf '%s' "$added" | sed -nE "/^shared_preload_libraries /d; s/^([a-z0-9_]+) = '([[:alnum:]_.]+)'$/\\\\1=\\\\2/p"); do
    if configured "\${setting%%=*}" >/dev/null 2>&1; then options="$options -c $setting"; fi
  done
}
start_old() {
  if is_left_over && "$at/pg_ctl" -D "$old" status >/dev/null; then stop_server "$at" "$old"; fi
  start_server "$at" "$old" "$options"
  if ! installer=$(find_installer "$here" 2>"$work/log"); then
    stop_server "$at" "$old"
    installer=$(echo '${installerSql}' | eval "\\"\\$at/postgres\\" --single -D \\"\\$old\\" $options postgres" 2>>"$work/log" |
      sed -n 's/.*rolname = "\\(.*\\)".(typeid.*/\\1/p')
    [ -n "$installer" ] || fail_with_log
    start_server "$at" "$old" "$options"
  fi
  export PGUSER="$installer"
}
find_installer() { run_sql "$1" postgres '${installerSql}'; }
read_old() {
  template() { run_sql "$1" postgres "SELECT $2 FROM pg_database WHERE datname = 'template0'"; }
  charset=$(template "$1" 'pg_encoding_to_char(encoding)'); collate=$(template "$1" datcollate); ctype=$(template "$1" datctype)
  print_inherited "$1" >"$work/inherited.conf"
  closed=$(run_sql "$1" postgres "SELECT translate(encode(textsend(datname::text), 'base64'), chr(10), '') FROM pg_database
    WHERE NOT datallowconn AND datconnlimit <> -2 AND datname <> 'template0'")
}
`;

// initdb gets the locale of the old instance, because pg_upgrade before version 16 requires that. A preloaded library
// that the new version lacks is left out: pg_upgrade itself refuses data that need it.
const newServerFunctions = `create_new() {
  # PostgreSQL 9.2 has no checksums, and its pg_controldata prints no such line
  checksums=; if control 'Data page checksum version' | grep -q '^[1-9]'; then checksums=--data-checksums
  elif "$bindir/initdb" --help | grep -q -e --no-data-checksums; then checksums=--no-data-checksums; fi
  segment=$(control 'Bytes per WAL segment')
  case $(stat -c %a -- "$old") in *750) shared=--allow-group-access ;; *) shared= ;; esac
  "$bindir/initdb" -D "$new" --no-sync --username="$PGUSER" \${shared:+"$shared"} --encoding="$charset" --lc-collate="$collate" --lc-ctype="$ctype" --wal-segsize="$((segment / 1048576))" \${checksums:+"$checksums"} --auth-local=peer --auth-host=scram-sha-256 >/dev/null
  wanted=$(cat "$new/PG_VERSION"); cp -- "$new/postgresql.auto.conf" "$work/auto.conf"
  until write_settings && try_server "$bindir" "$new" ''; do
    library=$(sed -nE 's/.*FATAL: +could not access file "([^"]*)".*/\\1/p' "$work/log")
    library=$library awk -F "'" '$1 != "shared_preload_libraries = " { print; next } { kept = ""; n = split($2, names, ",")
      for (i = 1; i <= n; i++) { name = names[i]; gsub(/^[ "]+|[ "]+$/, "", name); if (name == ENVIRON["library"]) found = 1; else kept = kept (kept == "" ? "" : ",") names[i] }
      print $1 FS kept FS } END { exit !found }' "$work/inherited.conf" >"$work/fewer.conf" || fail_with_log
    mv "$work/fewer.conf" "$work/inherited.conf"
  done
  stop_server "$bindir" "$new"
}
write_settings() {
  { isolation "$wanted" | sed "s/ -c \\\\([a-z_]*\\\\)=\\\\([^ ]*\\\\)/\\\\1 = '\\\\2'\\\\n/g"; cat "$work/inherited.conf"
    echo "hba_file = '$work/hba.conf'"; echo "$limits"; print_slots "$wanted" "$origins"; printf '%s' "$added"; } >"$new/postgresql.auto.conf"
}
run_upgrade() (
  mkdir -p "$new/cfha-upgrade"; cd "$new/cfha-upgrade" || exit 1
  jobs=$(nproc); [ "$jobs" -le 8 ] || jobs=8
  # pg_dumpall writes the expiry of a password in the session's style, which another server may misread
  PGOPTIONS='-c statement_timeout=0 -c default_transaction_read_only=off -c datestyle=ISO,YMD -c timezone=UTC' LC_MESSAGES=C \\
    "$bindir/pg_upgrade" -b "$at" -B "$bindir" -d "$old" -D "$new" -s "$work" -o "$options" -j "$jobs" "$@" >"$work/output" 2>&1 && exit
  reason=$(awk '/ ok$/ { text = ""; next } /^(-+|Failure, exiting|.failure.|)$/ { next } { text = text " " $0 } END { print text }' "$work/output" | tr -s ' ' | head -c 450)
  details=$({ find "$new" -maxdepth 3 -name '*.txt' -exec head -q -n 4 -- {} +
    find "$new" -maxdepth 4 -name 'pg_upgrade_*.log' -exec grep -a -h -m 1 -B 1 -E '^pg_[a-z]*: error|FATAL: ' -- {} + || echo 'No log names an error.'; } |
    grep -av -e 'terminating connection' -e '^--$' | tr '\\n' ' ' | head -c 450)
  fail_confined "pg_upgrade has failed:$reason $details"
)
`;

const start = `${oldDataScript}${clientFunctions}${serverFunctions}${oldServerFunctions}${newServerFunctions}added=$1; shift\nbegin_work\n`;

// pg_upgrade refuses a closed database. The upgrade opens those of its expendable data, but a check must not change the
// source.
const checkFunction = `check() {
  [ -z "$closed" ] || { echo 'pg_upgrade --check cannot run in advance, because a database does not allow connections'; exit 0; }
  create_new; run_upgrade --check "$@"
  echo 'pg_upgrade --check accepts the data'
}
new=$work/new; watch_servers "$old" "$new"; prepare_old_options
`;

const checkRunning = `${start}${checkFunction}port=$(sed -n 4p "$old/postmaster.pid")
live="host=$(socket_of "$old") port=$port"
read_old "$live"; PGUSER=$(find_installer "$live"); export PGUSER
refusal=$(run_sql "$live" template1 '' 2>&1) || { echo "pg_upgrade --check cannot run in advance, because it must log in as $PGUSER: $refusal"; exit 0; }
check -p "$port"`;

/** The exit code of `checkUpgradableProgram` if nothing else was found, but the old server runs. */
const runningCode = 3;

/**
 * Prints why old data cannot be upgraded, and then fails. Changes nothing. Further arguments: the unfinished instance
 * and the new version. XFS and Btrfs may need no room for a copy, and the files of an interrupted run will be removed.
 */
const checkUpgradableProgram = `${oldDataScript}${volumeFunctions}${sizeFunctions}building=$1 wanted=$2
[ "$major" -lt "$wanted" ] || fail "its version is PostgreSQL $version. An upgrade needs a version older than $wanted"
[ -z "$(layout wal 2)" ] || fail "its pg_wal is a link to $(layout wal 1), which is missing"
for link in "$old"/pg_tblspc/[0-9]*; do
  if [ -L "$link" ]; then [ -d "$link" ] || fail "its tablespace in $(link_target "$link") is missing"
  elif [ -e "$link" ]; then fail "its tablespace $link has no directory of its own, which pg_upgrade needs. Use postgres.source.dump"; fi
done
may_share_blocks() { case $(stat -fLc %T -- "$1") in xfs | btrfs) ;; *) return 1 ;; esac; }
above=$building; while [ ! -d "$above" ]; do above=$(dirname -- "$above"); done
{
  print_sizes "$old" "$above" | while read -r size place; do
    original=$place; [ "$place" != "$above" ] || original=$old
    if ! may_share_blocks "$place" || [ "$(stat -Lc %d -- "$place")" != "$(stat -Lc %d -- "$original")" ]; then echo "$size $place"; fi
  done
  for left in "$building" "$old"/pg_tblspc/*/cfha-next; do [ ! -d "$left" ] || echo "-$(du -sk -- "$left" | cut -f 1) $left"; done
} | require_room
if is_left_over; then exit 0; fi
state=$(control 'Database cluster state'); [ "$state" != 'shut down' ] || exit 0
echo "its state in pg_controldata is \\"$state\\", not \\"shut down\\"" >&2
[ "$state" = 'in production' ] && [ -n "$(socket_of "$old")" ] && [ -x "$bindir/pg_upgrade" ] || exit 1
"$at/pg_ctl" -D "$old" status >/dev/null && exit ${runningCode}
false`;

/**
 * Returns the lines that print why the data cannot be upgraded. While the old server runs, they add the verdict of
 * `pg_upgrade --check`, so that an administrator learns it before the downtime.
 */
export function formatUpgradeProbe({ spec, layout }: Pick<RegionContext, 'spec' | 'layout'>): string {
  const source = spec.postgres.source?.upgrade;
  if (source === undefined) return '';
  const { bindir, building, version } = layout;
  const words = [...listOldDataWords(source, bindir), building, String(version)];
  const check = confineToDataArgv('read', [
    'sh',
    '-euc',
    checkRunning,
    'check-upgrade',
    ...listOldDataWords(source, bindir),
    formatSettings(source.settings ?? {}),
  ]);
  return `# shellcheck disable=SC1003
as_user "$user" ${formatCommandLine(['sh', '-euc', checkUpgradableProgram, 'upgradable', ...words])} 2>"$errors"
code=$?
# shellcheck disable=SC1003
case $code in
0) ;;
${runningCode}) echo "source $(tail -n 1 "$errors"). $(${formatCommandLine(check)} 2>&1 </dev/null | tr '\\n' ' ' | head -c 1000)" ;;
*) echo "source $(tail -n 1 "$errors" | head -c 1000)" ;;
esac
`;
}
