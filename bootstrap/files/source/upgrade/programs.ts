// The shell programs that run pg_upgrade, as the service user. Each starts with the arguments of `oldDataScript`.
import { quoted } from '../../../../lib/host/processes/shell.ts';
import { comparisonFunctions } from '../comparison.ts';
import { oldDataScript } from './old-data.ts';
import { originLimitFunction, serverFunctions } from './servers.ts';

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

const start = `${oldDataScript}${comparisonFunctions}${serverFunctions}${oldServerFunctions}${newServerFunctions}added=$1; shift\nbegin_work\n`;

// pg_upgrade refuses a closed database. The upgrade opens those of its expendable data, but a check must not change the
// source.
const checkFunction = `check() {
  [ -z "$closed" ] || { echo 'pg_upgrade --check cannot run in advance, because a database does not allow connections'; exit 0; }
  create_new; run_upgrade --check "$@"
  echo 'pg_upgrade --check accepts the data'
}
new=$work/new; watch_servers "$old" "$new"; prepare_old_options
`;

const setConnectionsSql = (value: boolean): string =>
  `UPDATE pg_database SET datallowconn = ${String(value)} WHERE translate(encode(textsend(datname::text), 'base64'), chr(10), '') = :'name'`;

// pg_upgrade drops the settings of ALTER ROLE ALL SET.
const readCommonSettingsSql = `SELECT translate(encode(textsend(setconfig::text), 'base64'), chr(10), '') FROM pg_db_role_setting
WHERE setdatabase = 0 AND setrole = 0`;
const writeCommonSettingsSql = `INSERT INTO pg_db_role_setting SELECT 0, 0, convert_from(decode(:'common', 'base64'), getdatabaseencoding())::text[]
WHERE NOT EXISTS (SELECT 1 FROM pg_db_role_setting WHERE setdatabase = 0 AND setrole = 0)`;

export const upgradePrograms = {
  /** Runs `pg_upgrade --check` against the running server of the data. Changes nothing. */
  checkRunning: `${start}${checkFunction}port=$(sed -n 4p "$old/postmaster.pid")
live="host=$(socket_of "$old") port=$port"
read_old "$live"; PGUSER=$(find_installer "$live"); export PGUSER
refusal=$(run_sql "$live" template1 '' 2>&1) || { echo "pg_upgrade --check cannot run in advance, because it must log in as $PGUSER: $refusal"; exit 0; }
check -p "$port"`,

  /** Runs `pg_upgrade --check` on stopped data. */
  checkStopped: `${start}${checkFunction}start_old; read_old "$here"; stop_server "$at" "$old"; check -p 50432`,

  /**
   * Upgrades the data into an empty directory with hard links, which makes the old data unusable, and compares the two.
   * Further arguments: the new directory, the depth of the comparison, and a command that inspects the old server. The
   * old data remember in a file which databases were closed, so that the program can be repeated.
   */
  upgrade: `${start}new=$(realpath -m -- "$1") depth=$2; shift 2
set_connections() { while read -r name; do [ -z "$name" ] || run_sql "$here" postgres "$1" -v "name=$name"; done <"$old/pg_cfha_closed"; }
watch_servers "$old" "$new"; prepare_old_options
for slot in "$old"/pg_replslot/*; do [ ! -d "$slot" ] || { remark 'lost slot' "\${slot##*/}"; rm -rf -- "$slot"; }; done
start_old; read_old "$here"
# the inventory would wait without end for the locks of such a transaction
[ -z "$(run_sql "$here" postgres 'SELECT 1 FROM pg_prepared_xacts LIMIT 1')" ] || fail 'pg_upgrade refuses prepared transactions. End those in pg_prepared_xacts'
echo "$closed" >>"$old/pg_cfha_closed"; sync -- "$old/pg_cfha_closed"; set_connections ${quoted(setConnectionsSql(true))}
[ $# = 0 ] || PGHOST=$work PGPORT=50432 "$@"
print_inventory "$here" "$depth" >"$work/source"; common=$(run_sql "$here" postgres ${quoted(readCommonSettingsSql)})
if [ "$major" -ge 10 ] && [ "$major" -lt 17 ]; then
  awk -F '\\t' '$1 == "must" && $2 == "subscription" { print "remark lost subscription position\\t" $3 }' "$work/source"
fi
stop_server "$at" "$old"
create_new; run_upgrade --link
start_server "$bindir" "$new" ''
[ -z "$common" ] || run_sql "$here" postgres ${quoted(writeCommonSettingsSql)} -v "common=$common"
# pg_upgrade marks the hash indexes of a version before 10 as invalid, and writes the script that rebuilds them
[ ! -e "$new/cfha-upgrade/reindex_hash.sql" ] || run_sql "$here" postgres "$(cat "$new/cfha-upgrade/reindex_hash.sql")"
print_inventory "$here" "$depth" >"$work/result"; set_connections ${quoted(setConnectionsSql(false))}
stop_server "$bindir" "$new"
# both servers have run with settings of their own, so only the preflight can list those of the source
sed -i '/^may.server setting/d' "$work/source" "$work/result"
(require_no_loss "$work/source" "$work/result" 'The upgraded data are not used:') 2>"$work/losses" || fail "$(tr '\\n' ' ' <"$work/losses")"
cat "$work/auto.conf" >"$new/postgresql.auto.conf"
{ cat "$work/inherited.conf"; print_origins "$wanted" "$origins"; } >>"$new/postgresql.conf"
rm -rf -- "$new/cfha-upgrade" "$new/pg_upgrade_output.d"; sync -f -- "$new"`,

  /**
   * Starts upgraded data once with the configuration that they will have, and opens a session. This also writes that
   * configuration's limits into pg_control, without which the data could not start as a standby. Argument: the old
   * version's limit of replication origins.
   */
  settle: `${oldDataScript}${comparisonFunctions}${serverFunctions}begin_work; watch_servers "$old"
[ "$(origin_limit)" != 10 ] || print_origins "$major" "$1" >>"$old/postgresql.auto.conf"
start_server "$at" "$old" "$(locating_options)$(isolation "$major")"
run_sql "$here" postgres 'SELECT 1' >/dev/null; stop_server "$at" "$old"`,

  /** Prints the limit of replication origins. */
  originLimit: `${oldDataScript}${originLimitFunction}origin_limit`,
} as const;
