// Shell programs that copy a primary together with its tablespaces, for the agent, a pair of sites and bootstrap. The
// programs run as the service user. A copy is detached until it replaces the data (volumes.ts), so it never writes
// where a server reads. docs/decisions/0010.
import type { Argv } from '../../host/processes/exec.ts';
import { quotedFunction } from '../../host/processes/shell.ts';
import {
  cloneArgv,
  formatSourceSize,
  sourceSizePattern,
  sourceSizeSql,
  verifyBackupArgv,
  type SourceSize,
} from './base-backup.ts';
import { copyGrowth, copyReserveBytes } from './disk-space.ts';
import { volumeFunctions } from './volumes.ts';

// The functions read the variables `data`, `copy` and `source` (the answer to `sourceSizeSql`).
// `each_tablespace FUNCTION` sets `oid`, `bytes`, `theirs` and `location`. A tablespace that this node has already
// stays where it is, even if the primary has it elsewhere. `demand DIRECTORY KB` prints a line for `require_room`,
// which adds up the lines of each file system.
const sourceFunctions = `${volumeFunctions}${quotedFunction}umask 077
each_tablespace() {
  for word in \${source#*|}; do
    oid=\${word%%:*} bytes=\${word#*:}; bytes=\${bytes%:*}
    theirs=$(printf %s "\${word##*:}" | base64 -d); location=$theirs
    [ ! -L "$data/pg_tblspc/$oid" ] || location=$(location_of "$(link_target "$data/pg_tblspc/$oid")")
    "$1"
  done
}
nearest() (at=$1; while [ ! -d "$at" ]; do at=$(dirname -- "$at"); done; printf '%s\\n' "$at")
used_kb() { if [ -d "$1" ]; then du -sk -- "$1/" | cut -f 1; else echo 0; fi; }
can_keep() { if [ -e "$1" ]; then [ -d "$1" ] && [ -O "$1" ] && [ -w "$1" ]; else [ -w "$(nearest "$1")" ]; fi; }
require_location() {
  case $location/ in "$data"/* | [!/]*) fail "the tablespace $oid is in $location, inside the data directory. Move its tables to a tablespace outside, and drop it" ;; esac
  can_keep "$location" || fail "install -d -o $(id -un) -m 700 $(quoted "$location"): the primary has a tablespace there, and this node has no such directory of that user"
  for files in "$location"/PG_*; do require_unused "$files" "$data"; done
}
demand() (at=$(nearest "$1"); printf '%s\\t' "$(stat -Lc %d -- "$at")" "$2" "$(free_kb "$at")"; printf '%s\\n' "\${3:-in $1}")
require_room() {
  printf '%s\\n' "$1" | awk -F '\\t' 'NF { need[$1] += $2; free[$1] = $3; if (!($1 in at)) at[$1] = $4 }
    END { for (fs in need) if (need[fs] > free[fs]) { printf "%.0f bytes are needed %s, %.0f are free\\n", need[fs] * 1024, at[fs], free[fs] * 1024; exit 1 } }' >&2
}
`;

// What an interrupted run has left counts as free, because the next run removes it first. The former WAL leaves its
// volume, and goes into the former data directory.
const copyFunctions = `${sourceFunctions}
copy_kb() { echo $(($1 * ${Math.round(copyGrowth * 100)} / 102400 + $2 - $(used_kb "$3"))); }
demand_tablespace() { demand "$location" "$(copy_kb "$bytes" 16384 "$location/cfha-copying")"; }
list_demands() {
  demand "\${data%/*}/" "$(copy_kb "\${source%%|*}" ${copyReserveBytes / 1024} "$copy")" 'next to the data directory'
  [ ! -L "$data/pg_wal" ] || demand "\${data%/*}/" "$(wal_kb "$data/pg_wal")"
  each_tablespace demand_tablespace
}
check_copy() {
  require_replaceable "$data"; each_tablespace require_location
  [ ! -L "$data/pg_wal" ] || require_unused "$(link_target "$data/pg_wal")" "$data"
  demands=$(list_demands); require_room "$demands"
}
discard_side() { rm -rf --one-file-system -- "\${location:?}/cfha-copying"; }
escape() { printf '%s\\n' "$1" | sed 's/=/\\\\=/g'; }
take_copy() {
  whole=$source
  for one in \${whole#*|}; do
    source="|$one"; each_tablespace :
    stage_tablespace "$location" cfha-copying
    set -- "$@" "--tablespace-mapping=$(escape "$theirs")=$(escape "$location/cfha-copying")"
  done
  source=$whole
  "$@"
}
`;

const takeArguments = 'data=$1 copy=$2 source=$3; shift 3\n';

/** The programs of a clone. Arguments: the data directory, the directory of the copy, and `formatSourceSize`. */
export const cloneScripts = {
  /** Fails if this node cannot hold the copy. Otherwise prints the kB of an unfinished copy. Changes nothing. */
  check: `${copyFunctions}${takeArguments}check_copy; used_kb "$copy"`,
  /** Runs the command of pg_basebackup that follows, with each tablespace mapped to LOCATION/cfha-copying. */
  take: `${copyFunctions}${takeArguments}take_copy "$@"`,
  /** Removes the tablespaces of a copy, also if it has no links to them yet. */
  discard: `${copyFunctions}${takeArguments}discard_tablespaces "$copy" "$data"; each_tablespace discard_side`,
  /** Fails if the copy cannot replace the data. */
  prepare: `${volumeFunctions}prepare_swap "$1" "$2"`,
  /**
   * Gives the copy the volumes of the data, which have been renamed to $1.cfpgsql-old, or to $1.cfpgsql-copying if they
   * are not kept.
   */
  exchange: `${volumeFunctions}umask 077
detach "$1.cfpgsql-copying" cfha-displaced; detach "$1.cfpgsql-old" cfha-old; attach "$2"
for side in "$2"/pg_tblspc/*/cfha-copying; do remove_if_empty "$side"; done
discard_tablespaces "$1.cfpgsql-copying" "$2"`,
} as const;

// pg_rewind makes all of pg_tblspc/OID equal to the primary's, and so would remove former data, or the files of another
// version, from LOCATION. So pg_rewind gets only a side directory. That program also stops half-way at a new tablespace
// whose directory is missing.
const rewindFunctions = `${sourceFunctions}
demand_growth() { more=$(($2 / 1024 - $3)); [ "$more" -le 0 ] || demand "$1" "$more"; }
demand_tablespace() {
  has=0; for files in "$data/pg_tblspc/$oid/PG_$(version_of "$data")"_*; do has=$((has + $(used_kb "$files"))); done
  demand_growth "$location" "$bytes" "$has"
}
list_demands() { demand_growth "$data" "\${source%%|*}" "$(used_kb "$data/base")"; each_tablespace demand_tablespace; }
add_link() {
  [ ! -e "$data/pg_tblspc/$oid" ] || return 0
  make_location "$location"; mkdir -p -- "$location/cfha-rewinding"; relink "$data/pg_tblspc/$oid" "$location/cfha-rewinding"
}
data=$1 source=$3; shift 3
`;

/** The programs around pg_rewind. Arguments: as for `cloneScripts`, with an unused second one. */
export const rewindScripts = {
  /** Fails if this node cannot hold the primary's tablespaces, or what the primary has gained. Changes nothing. */
  check: `${rewindFunctions}each_tablespace require_location; demands=$(list_demands); require_room "$demands"`,
  before: `${rewindFunctions}move_tablespaces "$data" cfha-rewinding; each_tablespace add_link`,
  /** What remains in a side directory has come from the primary, and is not part of its data. */
  after: `${rewindFunctions}move_tablespaces "$data" ''
discard_side() { rm -rf --one-file-system -- "\${location:?}/cfha-rewinding"; }; each_tablespace discard_side`,
} as const;

type ScriptArguments = { readonly data: string; readonly copy?: string; readonly source?: SourceSize };

/** Returns the command that runs one of `cloneScripts` or `rewindScripts`. */
export function volumeScriptArgv(script: string, { data, copy = '', source }: ScriptArguments): Argv {
  return ['sh', '-euc', script, 'volumes', data, copy, formatSourceSize(source ?? { bytes: 0, tablespaces: [] })];
}

const formatVerification = (hasWalDump: boolean): string =>
  verifyBackupArgv('$bindir/pg_ctl', '$copy', hasWalDump)
    .map((word) => `"${word}"`)
    .join(' ');

/**
 * The programs of a clone for a node that has no data. The programs print notes on standard error. Arguments: the data
 * directory, and the directory of the copy.
 */
const firstCloneScripts = {
  /** Removes the tablespaces and the linked WAL of an interrupted run. */
  discard: `${volumeFunctions}umask 077; detach "$2" cfha-copying; discard_tablespaces "$2" "$1"`,

  /**
   * Checks the node, takes the copy, verifies it and attaches it. Further arguments: a connection string for psql,
   * `sourceSizeSql`, and the command of pg_basebackup. Standard input: the target of the primary's link pg_wal, if it
   * has one.
   */
  take: `${copyFunctions}data=$(realpath -m -- "$1") copy=$2 conninfo=$3 sql=$4; shift 4
bindir=\${1%/*} volume=$(head -n 1)
[ -x "$bindir/pg_verifybackup" ] || fail "$bindir/pg_verifybackup is missing, so no base backup can be verified: install its package"
source=$("$bindir/psql" -XAtqw -d "$conninfo dbname=postgres" -c "$sql")
printf %s "$source" | grep -Eqzx '${sourceSizePattern}' || fail 'the primary did not report its size'
check_copy
case $volume/ in "$data"/* | [!/]* | /) volume= ;; esac
if [ -n "$volume" ] && ! can_keep "$volume"; then
  echo "the WAL stays in the data directory: the primary has it in $volume, but the user $(id -un) has no such directory here" >&2; volume=
fi
[ -z "$volume" ] || require_unused "$volume"
trap 'each_tablespace discard_side; find "$copy" -xdev -mindepth 1 -delete' EXIT
take_copy "$@"
if [ -x "$bindir/pg_waldump" ]; then ${formatVerification(true)}; else ${formatVerification(false)}; fi
if [ -n "$volume" ]; then
  mkdir -p -- "$volume"; require_wal_room "$(wal_kb "$copy/pg_wal")" "$volume"; ln -s -- "$volume" "$copy/pg_wal.cfha-volume"
fi
trap - EXIT
attach "$copy"`,
} as const;

type FirstClone = { readonly bindir: string; readonly conninfo: string; readonly data: string; readonly copy: string };

/** Returns the commands of `firstCloneScripts`. Between the two, the caller makes an empty directory for the copy. */
export function firstCloneArgvs({
  bindir,
  conninfo,
  data,
  copy,
}: FirstClone): Record<keyof typeof firstCloneScripts, Argv> {
  return {
    discard: ['sh', '-euc', firstCloneScripts.discard, 'discard-backup', data, copy],
    take: [
      'sh',
      '-euc',
      firstCloneScripts.take,
      'base-backup',
      data,
      copy,
      conninfo,
      sourceSizeSql,
      ...cloneArgv(bindir, conninfo, copy),
    ],
  };
}
