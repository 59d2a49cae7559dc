// Finds the version, the programs and the configuration of a stopped database, and confines a shell program to that
// database.
import { rootScriptArgv } from '../../../../lib/host/files/owner-script.ts';
import type { Argv } from '../../../../lib/host/processes/exec.ts';
import { formatCommandLine, quoted } from '../../../../lib/host/processes/shell.ts';
import { layoutScript } from '../../../../lib/postgres/data/layout-script.ts';
import { listPackagings } from '../../../../lib/postgres/packagings.ts';
import { confinementArgv } from '../../../../lib/postgres/second-server/confinement.ts';
import type { ServerSettings } from '../../../../lib/postgres/second-server/settings.ts';
import { serviceUser } from '../../data-directory.ts';
import { libraryDirectoriesFunction } from '../../../../lib/postgres/second-server/installation.ts';

export type UpgradeSource = {
  readonly data: string;
  /** The bindir of the data's version; undefined if that version is in a standard directory of the packages. */
  readonly programs?: string | undefined;
  /**
   * The path of postgresql.conf, or for a copy the original's data directory; undefined if the data directory reveals
   * the path.
   */
  readonly config?: string | undefined;
};

/** The value of `postgres.source.upgrade`. */
export type UpgradeKey = UpgradeSource & { readonly settings?: ServerSettings | undefined };

/** Returns the first arguments of a program that starts with `oldDataScript`. `bindir`: that of the new version. */
export function listOldDataWords(
  { data, programs = '', config = '' }: UpgradeSource,
  bindir: string,
): readonly string[] {
  return [data, programs, config, bindir];
}

const versionedBindirs = listPackagings('$version').flatMap(({ programs }) =>
  programs.includes('$') ? `"${programs}"` : [],
);

/**
 * The start of a shell program of the service user. Sets `old` (the data directory), `major`, `at` (the data's bindir),
 * `bindir` and `config`. Functions:
 *
 * - `layout KEY FIELD` prints a field of the records of `layoutScript`. `control LABEL` and `configured NAME` print a
 *   value of pg_control and of the configuration. `socket_of DATA` prints the socket directory of the server that runs
 *   there.
 * - `is_left_over` succeeds if an interrupted upgrade has started a server on the data.
 */
export const oldDataScript = `old=$(realpath -m -- "$1") programs=$2 config=$3
# shellcheck disable=SC2034
bindir=$4; shift 4
fail() { printf '%s\\n' "$*" >&2; exit 1; }
[ -f "$old/PG_VERSION" ] || fail "$old is not a data directory that $(id -un) can read"
version=$(head -c 10 -- "$old/PG_VERSION" | head -n 1); major=\${version%%.*}
case $major:$version in :* | *:*[!0-9.]*) fail "$old/PG_VERSION does not contain a version" ;; esac
for at in "$programs" ${versionedBindirs.join(' ')} "/usr/lib64/pgsql/postgresql-$version/bin"; do
  if [ -x "$at/postgres" ] && [ -x "$at/pg_ctl" ]; then break; fi
  [ -z "$programs" ] || fail "$programs has no programs of PostgreSQL $version"
  at=
done
[ -n "$at" ] || fail "the programs of PostgreSQL $version are missing on this node: install them, or set postgres.source.upgrade.programs"
read_layout() {
  records=$({ sh -euc ${quoted(layoutScript)} layout "$@" && printf 'end'; } | tr '\\n\\0' '?\\n' | paste - - -)
  [ "$(printf '%s\\n' "$records" | tail -n 1 | cut -f 1)" = end ] || exit 1
}
layout() { printf '%s\\n' "$records" | awk -F '\\t' -v key="$1" -v field="$2" '$1 == key { print $(field + 1) }'; }
if [ ! -f "$config" ]; then
  origin=\${config:-$old}; read_layout "$origin"; config=$(layout config 1 | head -n 1)
  config=\${config:-/etc/postgresql/$version/main/postgresql.conf}
  [ -f "$config" ] || fail "$origin has no postgresql.conf, and none was found elsewhere. Copy that file into the directory"
fi
read_layout "$old" "$config"
control() { LC_ALL=C "$at/pg_controldata" "$old" | sed -n "s/^$1: *//p"; }
configured() { "$at/postgres" -D "$old" -c "config_file=$config" -c "data_directory=$old" -C "$1"; }
socket_of() { timeout 20 head -c 4096 -- "$1/postmaster.pid" 2>/dev/null | sed -n 5p; }
is_left_over() { case $(socket_of "$old") in /dev/shm/cfha-upgrade.* | *.cfha-new | */cfha-upgrade) return 0 ;; esac; return 1; }
`;

// Prints the path of postgresql.conf, then the words of `confinementScript`, one in each line. Mounts cannot be nested,
// so a directory within another one is left out.
const listViewProgram = `${oldDataScript}${libraryDirectoriesFunction}access=$1; echo "$config"
hba=$(configured hba_file); ident=$(configured ident_file)
{ echo "$old"; layout wal 1; layout tablespace 2; } | sed 's,/*$,/,' | LC_ALL=C sort |
  awk -v access="$access" 'NR > 1 && index($0, outer) == 1 { next } { outer = $0; sub(/.$/, ""); print access; print; if (access == "write") print }'
{ dirname -- "$at" "$bindir"; list_library_directories configured; } | grep '^/.' | xargs -r -d '\\n' realpath -ms -- | sed 'i programs'
{
  layout config 1; echo "$hba"; echo "$ident"
  layout config 1 | xargs -d '\\n' sed -nE "s/^[[:space:]]*include_dir[[:space:]=]+'([^']*)'.*/\\\\1/Ip" --
  [ "$access" = write ] || echo "$(socket_of "$old")/.s.PGSQL.$(sed -n 4p "$old/postmaster.pid")"
} | grep '^/.' | xargs -d '\\n' realpath -ms -- | sed 'i read'`;

const confineToDataProgram = `viewer=$1 access=$2 program=$3; shift 3
view=$(as_user ${serviceUser} sh -euc "$viewer" view "$1" "$2" "$3" "$4" "$access")
set -f; IFS='
'
data=$1 programs=$2 config=\${view%%"$IFS"*} view=\${view#*"$IFS"}; shift 3
# shellcheck disable=SC2086
exec ${formatCommandLine(confinementArgv(serviceUser))} $view -- sh -euc "$program" "$0" "$data" "$programs" "$config" "$@"`;

/**
 * Returns the command with which root runs a shell program as the service user. The program starts with
 * `oldDataScript`, and sees only that database: its data directory, WAL, tablespaces, configuration and programs. With
 * `read`, it sees the running server's socket, too.
 */
export function confineToDataArgv(access: 'read' | 'write', [, , program = '', name = '', ...words]: Argv): Argv {
  return rootScriptArgv(confineToDataProgram, [name, listViewProgram, access, program, ...words]);
}
