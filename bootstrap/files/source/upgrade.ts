// Upgrades the data directory of an earlier major version into the new instance with pg_upgrade (`postgres.source.upgrade`). The old
// directory stays complete: its files are copied, with reflinks where the file system supports them.
import { listPackagings } from '../../../lib/postgres/packagings.ts';
import type { Argv } from '../../../lib/host/processes/exec.ts';
import type { PrivateServer } from './clients.ts';

export type UpgradeSource = {
  readonly data: string;
  /** The bindir of the old version; undefined if that version is in a standard directory of the packages. */
  readonly programs?: string | undefined;
};

type UpgradeTarget = {
  readonly bindir: string;
  readonly data: string;
  /** A command that runs against the old server before the upgrade. PGHOST and PGPORT point to that server. */
  readonly inspection?: Argv;
};

const versionedBindirs = listPackagings('$version').flatMap(({ programs }) =>
  programs.includes('$') ? `"${programs}"` : [],
);

// Finds the PostgreSQL version of the old data directory, and the bindir of that version. An interrupted run may have left a server running
// on the old data. `is_left_over` recognises that server by its socket, which the upgrade puts into the new data directory.
const findOldVersionScript = `old=$1 programs=$2 bindir=$3 new=$4
fail() { echo "$*" >&2; exit 1; }
[ -f "$old/PG_VERSION" ] || fail "$old is not a data directory that $(id -un) can read"
version=$(head -c 10 -- "$old/PG_VERSION" | head -n 1)
case $version in '' | *[!0-9.]*) fail "$old/PG_VERSION does not contain a version" ;; esac
for at in "$programs" ${versionedBindirs.join(' ')} "/usr/lib64/pgsql/postgresql-$version/bin"; do
  if [ -x "$at/postgres" ] && [ -x "$at/pg_ctl" ]; then break; fi
  [ -z "$programs" ] || fail "$programs has no programs of PostgreSQL $version"
  at=
done
[ -n "$at" ] || fail "the programs of PostgreSQL $version are missing on this node: install them, or set postgres.source.upgrade.programs"
control() { LC_ALL=C "$at/pg_controldata" "$old" | sed -n "s/^$1: *//p"; }
is_left_over() { case $(timeout 20 head -c 4096 -- "$old/postmaster.pid" 2>/dev/null | sed -n 5p) in "$new" | "$new"/*) return 0 ;; esac; return 1; }
`;

/**
 * The shell program that prints why old data cannot be upgraded, and then fails. The program changes nothing, and runs as the service user.
 * Arguments: the old data directory, the old bindir or an empty string, the new bindir, the new data directory, and the new version.
 */
export const checkUpgradableProgram = `${findOldVersionScript}
wanted=$5
[ "\${version%%.*}" -lt "$wanted" ] || fail "its version is PostgreSQL $version. An upgrade needs a version older than $wanted"
state=$(control 'Database cluster state')
[ "$state" = 'shut down' ] || is_left_over || fail "its state in pg_controldata is \\"$state\\", not \\"shut down\\""
[ -z "$(ls -A "$old/pg_tblspc")" ] || fail 'it has tablespaces. Use postgres.source.dump'
`;

// Creates the new instance and runs pg_upgrade. initdb gets the locale of the old instance, because pg_upgrade before version 16 requires
// the same locale in both instances. pg_upgrade starts both servers with a private socket. The old data directory is not deleted, because
// this program does not run pg_upgrade's delete_old_cluster.sh.
const upgradeProgram = `${findOldVersionScript}
transfer=$5; shift 5
umask 077
cd "$new" || exit 1
if is_left_over && "$at/pg_ctl" -D "$old" status >/dev/null; then "$at/pg_ctl" -D "$old" -w -t 300 -m fast stop >/dev/null; fi
# A subscription would apply rows to the old data, and confirm them to its publisher
workers=; [ "\${version%%.*}" -lt 10 ] || workers=' -c max_logical_replication_workers=0'
rules() { echo 'local all all peer' >"$1/old-hba.conf"; options="-c data_directory=$old -c hba_file=$1/old-hba.conf -c archive_mode=off$workers"; }
rules "$new"
# Debian's settings are not in the data directory, and may name another one
settings=; [ -f "$old/postgresql.conf" ] || settings="-c config_file=/etc/postgresql/$version/main/postgresql.conf"
"$at/pg_ctl" -D "$old" -w -t 3600 -l "$new/log" -o "$settings $options -k $new -p 50432 -c listen_addresses=''" start >/dev/null || { tail -n 6 "$new/log" >&2; exit 1; }
template() { PGOPTIONS='-c search_path=pg_catalog' "$bindir/psql" -XAtqw -h "$new" -p 50432 -d postgres -c "SELECT $1 FROM pg_database WHERE datname = 'template0'"; }
encoding=$(template 'pg_encoding_to_char(encoding)'); collate=$(template datcollate); ctype=$(template datctype)
[ $# = 0 ] || PGHOST=$new PGPORT=50432 "$@"
"$at/pg_ctl" -D "$old" -w -t 300 -m fast stop >/dev/null
# PostgreSQL 9.2 has no checksums, and its pg_controldata prints no such line
checksums=; if control 'Data page checksum version' | grep -q '^[1-9]'; then checksums=--data-checksums
elif "$bindir/initdb" --help | grep -q -e --no-data-checksums; then checksums=--no-data-checksums; fi
segment=$(control 'Bytes per WAL segment')
find "$new" -mindepth 1 -delete
"$bindir/initdb" -D "$new" --encoding="$encoding" --lc-collate="$collate" --lc-ctype="$ctype" --wal-segsize="$((segment / 1048576))" \${checksums:+"$checksums"} --auth-local=peer --auth-host=scram-sha-256 >/dev/null
work=$new/cfha-upgrade
mkdir -- "$work"; cd "$work" || exit 1; rules "$work"
jobs=$(nproc); [ "$jobs" -le 8 ] || jobs=8
upgrade() { "$bindir/pg_upgrade" -b "$at" -B "$bindir" -d "$old" -D "$new" -s "$work" -o "$settings $options" -j "$jobs" "$@" >"$work/output" 2>&1; }
explain() {
  grep . "$work/output" | tail -n 4 >&2
  find "$new/pg_upgrade_output.d" "$work" -name '*.txt' -exec head -n 2 -- {} + >&2 2>/dev/null || :
  find "$new" -name 'pg_upgrade_dump_*.log' -exec grep -h -m 1 -B 1 '^pg_[a-z]*: error.*ERROR:' -- {} + >&2
  exit 1
}
set -- "$transfer"; upgrade --check "$1" || { set --; upgrade --check || explain; }
upgrade "$@" || explain
[ ! -e reindex_hash.sql ] || mv -- reindex_hash.sql "$new"
cd /; rm -rf -- "$work" "$new/pg_upgrade_output.d"`;

/**
 * Returns the command that fills an empty directory with the upgraded data. The command first runs `pg_upgrade --check`. `transfer`:
 * pg_upgrade's option for the files. With `--link`, the old data are unusable afterwards.
 */
export function upgradeArgv(
  { data, programs = '' }: UpgradeSource,
  { bindir, data: target, inspection }: UpgradeTarget,
  transfer: '--clone' | '--link' = '--clone',
): Argv {
  return ['sh', '-euc', upgradeProgram, 'upgrade', data, programs, bindir, target, transfer, ...(inspection ?? [])];
}

// pg_upgrade marks the hash indexes of a version before 10 as invalid, and writes the script that rebuilds them.
const rebuildHashIndexesProgram = `script=$2/reindex_hash.sql
[ -e "$script" ] || exit 0
PGOPTIONS='-c statement_timeout=0 -c search_path=pg_catalog' "$1/psql" -XAtqw -v ON_ERROR_STOP=1 -h "$2" -p "$3" -d postgres -f "$script"
rm -- "$script"`;

/** Returns the command that rebuilds the hash indexes that pg_upgrade has invalidated. The new instance must run. */
export function rebuildHashIndexesArgv({ bindir, data, port }: PrivateServer): Argv {
  return ['sh', '-euc', rebuildHashIndexesProgram, 'rebuild-hash', bindir, data, String(port)];
}
