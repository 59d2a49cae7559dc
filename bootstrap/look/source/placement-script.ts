// The scripts that read where `postgres.source` keeps its data and how much, and whether a node has these places. The
// scripts change nothing.
import { ownerShellFunctions } from '../../../lib/host/files/owner-script.ts';
import { formatAssignments, quoted } from '../../../lib/host/processes/shell.ts';
import type { RegionContext } from '../../context.ts';
import { serviceUser } from '../../files/data-directory.ts';
import { clientFunctions } from '../../files/source/clients.ts';
import { databaseRemarksSql, serverRemarksSql } from '../../files/source/inventory-sql.ts';
import { tablespaceTestFunction } from '../../files/source/physical/clone.ts';
import { listDestinationWords, locationFunctions } from '../../files/source/tablespaces.ts';
import { tarFunctions, tarInspectionFunction, tarInspectionVariables, tarVariables } from '../../files/source/tar.ts';
import { formatConnectionString } from '../probe.ts';

// The size is 0 if the role may not read it.
const sizesSql = `SELECT CASE WHEN oid < 16384 THEN 'bytes ' ELSE 'tablespace ' || oid || ' ' END || CASE
    WHEN has_tablespace_privilege(oid, 'CREATE') OR oid = (SELECT dattablespace FROM pg_database WHERE datname = current_database())
      OR EXISTS (SELECT 1 FROM pg_roles r WHERE rolname = 'pg_read_all_stats' AND pg_has_role(r.oid, 'USAGE'))
    THEN coalesce(pg_tablespace_size(oid), 0) ELSE 0 END
  || ' ' || translate(encode(textsend(pg_tablespace_location(oid)), 'base64'), chr(10), '') FROM pg_tablespace WHERE spcname <> 'pg_global';
SELECT 'remark lost hidden settings' || chr(9) || current_user WHERE NOT EXISTS (SELECT 1 FROM pg_settings WHERE name = 'shared_preload_libraries');`;

// The sessions, except those of this node's own probes, and the owners of databases. Without pg_read_all_stats, the
// addresses are null.
const loginsSql = `SELECT DISTINCT 'login ' || translate(encode(textsend(usename::text), 'base64') || ' ' || encode(textsend(datname::text), 'base64'), chr(10), '')
  || ' ' || coalesce(host(client_addr), '') FROM (SELECT usename, datname, client_addr FROM pg_stat_activity
    WHERE datname IS NOT NULL AND usename IS NOT NULL AND (usename <> session_user OR client_addr <> inet_client_addr()) AND (usename <> 'postgres' OR client_addr IS NOT NULL)
  UNION SELECT rolname, datname, NULL FROM pg_database JOIN pg_roles r ON r.oid = datdba
    WHERE rolcanlogin AND datallowconn AND NOT datistemplate AND 'postgres' NOT IN (rolname, datname)) logins;`;

const dumpObstaclesSql = `SELECT 'obstacle it is a standby, so its closed database ' || datname || ' cannot be opened and read. Use the primary'
  FROM pg_database WHERE NOT datallowconn AND datconnlimit <> -2 AND datname <> 'template0' AND pg_is_in_recovery();
SELECT 'remark kept closed database' || chr(9) || datname FROM pg_database WHERE NOT datallowconn AND datconnlimit <> -2 AND datname <> 'template0';`;

const settingNamesSql = `SELECT DISTINCT name FROM (SELECT split_part(unnest(setconfig), '=', 1) AS name FROM pg_db_role_setting) s WHERE name ~ '^[A-Za-z0-9_]+$'`;

// pg_dump locks all tables of a database in one transaction. The lock table has entries for each process and prepared
// transaction.
const locksSql = `SELECT 'locks ' || count(*) || ' ' || current_setting('max_locks_per_transaction')::integer * (SELECT sum(setting::integer) FROM pg_settings
  WHERE name IN ('max_connections', 'max_prepared_transactions', 'autovacuum_max_workers', 'max_worker_processes', 'max_wal_senders'))
  || ' ' || current_database() FROM pg_class WHERE relkind IN ('r', 'p') AND relpersistence <> 't' AND oid >= 16384;`;

// source-script.ts reports a server that does not answer.
const askServerProgram = `${clientFunctions}${tablespaceTestFunction}IFS= read -r password
bindir=$1 there=$2 way=$3 seconds=600
ask() { run_script "$there" "$2" "$1" || remark 'kept unchecked' "$2"; }
if ! run_sql "$there" postgres '' 2>/dev/null; then
  [ "$way" != clone ] || error=$(require_no_tablespace "$there" 2>&1) || echo "obstacle $error"
  exit 0
fi
ask ${quoted([sizesSql, loginsSql, serverRemarksSql].join('\n'))} postgres
each_database "$there" ask ${quoted(`${databaseRemarksSql}${locksSql}`)}
[ "$way" = dump ] || exit 0
ask ${quoted(dumpObstaclesSql)} postgres
for name in $(run_sql "$there" postgres ${quoted(settingNamesSql)} | grep -x '[A-Za-z0-9_]*'); do
  case $(LC_ALL=C "$bindir/postgres" -C "$name" -D / --config-file=/dev/null 2>&1) in *'unrecognized configuration'*)
    echo "obstacle a role or a database has the setting $name, which the version of the region lacks. Reset it; \\\\drds of psql shows where" ;;
  esac
done`;

const readDirectoryProgram = `${locationFunctions}[ -f "$final/PG_VERSION" ] || exit 0
measure() { du -sb --exclude=pg_wal -- "$@" | cut -f 1 | tail -n 1; }
echo "bytes $(measure "$final/")"
[ ! -L "$final/pg_wal" ] || [ -d "$final/pg_wal" ] || echo "obstacle pg_wal is a link to $(link_target "$final/pg_wal"), which is missing. Mount it"
for link in "$final"/pg_tblspc/[0-9]*; do
  if [ -L "$link" ]; then location=$(link_target "$link"); elif [ -d "$link" ]; then location=$link; else continue; fi
  if has_files "$location"; then echo "tablespace \${link##*/} $(measure "$location/PG_$major"_*) $(printf '%s' "$location" | base64 -w0)"
  else echo "obstacle the tablespace in $location has no files. Mount its volume"; fi
done`;

// Adds the location in the region to each tablespace.
const chooseProgram = `${locationFunctions}while IFS= read -r line; do
  case $line in 'tablespace '*)
    rest=\${line#* }; decoded=$(printf '%s' "\${line##* }" | base64 -d)
    line="$line $(choose_location "\${rest%% *}" "$decoded" | tr -d '\\n' | base64 -w0)" ;;
  esac
  printf '%s\\n' "$line"
done`;

// Prints for the data directory, and then for each location: whether the user can have it, its file system's free
// bytes, and its mount point. The files of an interrupted run count as free.
const measureProgram = `${locationFunctions}building=$1; shift
measure() {
  spare=0; [ ! -d "$3" ] || spare=$(du -sb -- "$3" | cut -f 1)
  df -B1 --output=avail,target -- "$(nearest_directory "$2")" | awk -v can="$1" -v spare="$spare" 'NR == 2 { free = $1 + spare; sub("^[^/]*", ""); printf "place %s %.0f %s\\n", can, free, $0 }'
}
measure yes "$final" "$building"
for location; do
  can=no
  if can_hold_tablespace "$location"; then can=yes; fi
  case $location in "\${final%/*}"/*) [ -d "\${final%/*}" ] || can=yes ;; esac
  measure "$can" "$location" "$location/cfha-next"
done`;

/** The shell programs that the scripts run as the service user. */
const placementPrograms = {
  surveying: askServerProgram,
  listing: readDirectoryProgram,
  choosing: chooseProgram,
  measuring: measureProgram,
} as const;

// The probe script reports a tar file that cannot be used.
const placementProgram = `
case $way in
  dump | clone) printf '%s\\n' "$password" | feed_user "$user" sh -uc "$surveying" survey "$bindir" "$server" "$way" ;;
  tar) inspect_tar "$file" "$user" "$2" ;;
  in_place) as_user "$user" sh -euc "$listing" list "$@" ;;
esac | feed_user "$user" sh -euc "$choosing" choose "$@" && echo end
`;

export type PlacedWay = 'dump' | 'clone' | 'tar' | 'in_place';

/** Returns the key of `postgres.source`; undefined if these scripts do not apply to it. */
export function findPlacedWay({ spec }: Pick<RegionContext, 'spec'>): PlacedWay | undefined {
  const { source = {} } = spec.postgres;
  return (['dump', 'clone', 'tar', 'in_place'] as const).find((way) => Boolean(source[way]));
}

function formatArguments({ spec, layout }: RegionContext, more: readonly string[] = []): string {
  const words = [...listDestinationWords({ region: spec.region, version: layout.version, data: layout.data }), ...more];
  return `set -- ${words.map(quoted).join(' ')}\n`;
}

/**
 * Returns the script that reads the source on the first node. The script contains a password: pass it on standard input
 * only.
 */
export function formatPlacementScript(context: RegionContext): string {
  const { dump, clone, tar = '' } = context.spec.postgres.source ?? {};
  const server = dump ?? clone;
  const { surveying, listing, choosing } = placementPrograms;
  const variables = {
    way: findPlacedWay(context) ?? '',
    server: server === undefined ? '' : formatConnectionString(server),
    password: context.passwords.source,
    file: tar,
    bindir: context.layout.bindir,
    user: serviceUser,
    surveying,
    listing,
    choosing,
    ...tarVariables,
    ...tarInspectionVariables,
  };
  return (
    '# shellcheck disable=SC1003\n' +
    formatAssignments(variables) +
    formatArguments(context) +
    ownerShellFunctions +
    tarFunctions +
    tarInspectionFunction +
    placementProgram
  );
}

/** Returns the script that measures a node's places for the data directory and for tablespaces in these locations. */
export function formatPlacesScript(context: RegionContext, locations: readonly string[]): string {
  const variables = formatAssignments({ user: serviceUser, measuring: placementPrograms.measuring });
  const words = formatArguments(context, [context.layout.building, ...locations]);
  return `${variables}${words}${ownerShellFunctions}as_user "$user" sh -euc "$measuring" measure "$@" && echo end\n`;
}
