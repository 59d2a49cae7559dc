// Shell functions that move the parts of a database which are outside its data directory: the tablespaces, and WAL
// behind a link. The functions run as the service user. A data directory is in one of two forms:
//
//               pg_tblspc/OID leads to    pg_wal
//   attached    LOCATION                  a link to the WAL volume, if the node has one
//   detached    LOCATION/SIDE             a directory; the link pg_wal.cfha-volume remembers the volume
//
// Only one data directory of a node is attached. Staged copies and former data are detached, each with a side directory
// of its own. Every function can be repeated after an interruption at any point. docs/decisions/0010.
import { layoutFunctions } from './layout-script.ts';

// `set_aside` keeps files that are in the way and belong to no known data, such as the tablespace of a lost data
// directory. `require_unused` follows a server's links from that server's root, because a confined server has other
// directories at the same paths.
const helperFunctions = `location_of() {
  case \${1##*/} in
    cfha-next | cfha-former | cfha-copying | cfha-old | cfha-displaced | cfha-rewinding | cfha-abandoned-*) printf '%s\\n' "\${1%/*}" ;;
    *) printf '%s\\n' "$1" ;;
  esac
}
version_of() { if [ -f "$1/PG_VERSION" ]; then head -c 8 -- "$1/PG_VERSION"; else echo none; fi; }
relink() { ln -sfn -- "$2" "\${1%/*}.cfha-link"; mv -fT -- "\${1%/*}.cfha-link" "$1"; sync -- "\${1%/*}"; }
remove_if_empty() { [ ! -d "$1" ] || rmdir --ignore-fail-on-non-empty -- "$1"; }
free_kb() { df -k --output=avail -- "$1" | awk 'NR == 2 { print $1 }'; }
# shellcheck disable=SC3013 # dash and bash have -ef
is_same() { [ "$1" -ef "$2" ]; }
require_unused() (
  for server in /proc/[0-9]*/cwd; do
    if [ ! -f "$server/postmaster.pid" ] || is_same "$server" "\${2:-}"; then continue; fi
    read -r version <"$server/PG_VERSION" || continue
    for link in "$server/pg_wal" "$server"/pg_tblspc/*; do
      if [ ! -L "$link" ] || ! target=$(readlink -- "$link"); then target=; fi
      case $target in /*) link=\${server%/cwd}/root$target ;; esac
      for used in "$link" "$link/PG_$version"_*; do
        ! is_same "$used" "$1" || fail "$1 belongs to the running server in $(readlink -- "$server"). Two servers on one host cannot share it"
      done
    done
  done
)
set_aside() (
  aside=$(mktemp -d -- "$1/cfha-abandoned-XXXXXX"); shift
  mv -t "$aside" -- "$@"
  echo "files that belong to no known data were moved to $aside. Remove them if nothing needs them" >&2
)
`;

// PostgreSQL keeps the files of a tablespace in LOCATION/PG_<version>_<catalog>. Only that directory is renamed, so
// LOCATION may be a mount point, and may hold the files of other versions.
const tablespaceFunctions = `make_location() {
  [ -d "$1" ] || (umask 077; mkdir -p -- "$1") || fail "the directory $1 of a tablespace is missing. Create it for the user $(id -un)"
  [ -O "$1" ] || fail "the directory $1 of a tablespace must belong to the user $(id -un)"
}
stage_tablespace() { make_location "$1"; rm -rf --one-file-system -- "\${1:?}/$2"; mkdir -m 700 -- "$1/$2"; }
move_tablespaces() (
  version=$(version_of "$1")
  for link in "$1"/pg_tblspc/[0-9]*; do
    [ -L "$link" ] || continue
    from=$(link_target "$link"); location=$(location_of "$from"); to=$location\${2:+/$2}
    if [ "$from" = "$to" ] || [ ! -d "$location" ]; then continue; fi
    [ -d "$to" ] || mkdir -m 700 -- "$to"
    for files in "$from/PG_$version"_*; do
      [ -d "$files" ] || continue
      taken=$to/\${files##*/}
      if [ -e "$taken" ]; then require_unused "$taken"; remove_if_empty "$taken"; fi
      [ ! -e "$taken" ] || set_aside "$location" "$taken"
      mv -T -- "$files" "$taken"; sync -- "$from" "$to"
    done
    relink "$link" "$to"
    [ "$from" = "$location" ] || remove_if_empty "$from"
  done
)
`;

// WAL changes its file system, so it is copied and flushed before the original is removed.
// `with_wal DIRECTORY COMMAND…` appends PostgreSQL's files to the command, and leaves out other files of the volume.
// While the file cfha-filling exists, the volume has only partial copies.
const walFunctions = `with_wal() (
  directory=$1; shift
  find "$directory/" -mindepth 1 -maxdepth 1 -regextype posix-extended \\
    -regex '.*/([0-9A-F]{24}(\\..*)?|[0-9A-F]{8}\\.history|archive_status|summaries)' -exec "$@" {} +
)
wal_kb() { with_wal "$1" du -sk -- | awk '{ sum += $1 } END { printf "%.0f\\n", sum }'; }
finish_wal_link() {
  if [ ! -L "$1/pg_wal.cfha-volume" ] || [ -e "$1/pg_wal" ]; then return 0; fi
  rm -rf -- "$1/pg_wal.cfha-volume/cfha-filling" "$1/pg_wal.cfha-copied"; sync -- "$1/pg_wal.cfha-volume/"
  mv -T -- "$1/pg_wal.cfha-volume" "$1/pg_wal"; sync -- "$1"
}
detach_wal() (
  wal=$1/pg_wal
  finish_wal_link "$1"
  if [ -L "$wal" ]; then
    rm -rf -- "$wal.cfha-part"; mkdir -m 700 -- "$wal.cfha-part"
    with_wal "$wal" cp -a -t "$wal.cfha-part" --; sync -f -- "$1"
    mv -T -- "$wal" "$wal.cfha-emptying"
  fi
  [ -L "$wal.cfha-emptying" ] || exit 0
  [ -d "$wal" ] || mv -T -- "$wal.cfha-part" "$wal"
  sync -- "$1"
  with_wal "$wal.cfha-emptying" rm -rf --; sync -- "$wal.cfha-emptying/"
  mv -T -- "$wal.cfha-emptying" "$wal.cfha-volume"; sync -- "$1"
)
attach_wal() (
  wal=$1/pg_wal
  if [ -L "$wal.cfha-volume" ] && [ -d "$wal" ]; then
    volume=$(link_target "$wal.cfha-volume")
    require_unused "$volume"
    [ -e "$volume/cfha-filling" ] || [ -z "$(with_wal "$volume" echo)" ] || {
      aside=$(mktemp -d -- "$volume/cfha-abandoned-XXXXXX"); with_wal "$volume" mv -t "$aside" --
      echo "WAL that belongs to no known data was moved to $aside. Remove it if nothing needs it" >&2
    }
    : >"$volume/cfha-filling"; sync -- "$volume"
    with_wal "$volume" rm -rf --
    with_wal "$wal" cp -a -t "$volume" --; sync -f -- "$volume"
    mv -T -- "$wal" "$wal.cfha-copied"; sync -- "$1"
  fi
  finish_wal_link "$1"
)
`;

/**
 * The shell functions for callers, in addition to `layoutFunctions`.
 *
 * - `stage_tablespace LOCATION SIDE`: makes an empty LOCATION/SIDE, and LOCATION if it is missing.
 * - `prepare_swap DATA COPY`: exits if the copy cannot replace the data, and gives the copy the WAL volume of the data.
 * - `detach DIRECTORY SIDE`, `attach DIRECTORY`: change the form of a data directory. No server may find it meanwhile,
 *   so the caller renames the data away before, and the copy into place afterwards.
 * - `discard_tablespaces DIRECTORY DATA`: removes the tablespaces of a detached directory. A tablespace that pg_upgrade
 *   has made is in LOCATION itself, and is removed only if DATA has another version.
 */
export const volumeFunctions = `${layoutFunctions}${helperFunctions}${tablespaceFunctions}${walFunctions}
require_wal_room() {
  [ "$(free_kb "$2")" -gt $(($1 + 16384)) ] || fail "the WAL needs $(($1 / 1024 + 16)) MB more in $2, but $(($(free_kb "$2") / 1024)) MB are free. Make room there"
}
prepare_swap() (
  require_replaceable "$1"; require_replaceable "$2"
  for link in "$2"/pg_tblspc/[0-9]*; do
    [ -L "$link" ] || continue
    [ -d "$link" ] || fail "$(link_target "$link"), a tablespace of $2, is missing"
    for files in "$(location_of "$(link_target "$link")")/PG_$(version_of "$2")"_*; do require_unused "$files" "$1"; done
  done
  [ -L "$1/pg_wal" ] || exit 0
  volume=$(link_target "$1/pg_wal"); former=$(wal_kb "$volume")
  require_unused "$volume" "$1"
  require_wal_room "$former" "$2"
  [ ! -d "$2/pg_wal" ] || require_wal_room $(($(wal_kb "$2/pg_wal") - former)) "$volume"
  ln -sfn -- "$volume" "$2/pg_wal.cfha-volume"; sync -- "$2"
)
detach() { [ -d "$1" ] || return 0; move_tablespaces "$1" "$2"; detach_wal "$1"; }
attach() { move_tablespaces "$1" ''; attach_wal "$1"; }
discard_tablespaces() (
  require_no_mount "$1"
  for link in "$1"/pg_tblspc/[0-9]*; do
    [ -L "$link" ] || continue
    files=$(link_target "$link")
    if [ "$files" != "$(location_of "$files")" ]; then rm -rf --one-file-system -- "$files"
    elif [ -f "$2/PG_VERSION" ] && [ "$(version_of "$1")" != "$(version_of "$2")" ]; then
      for files in "$files/PG_$(version_of "$1")"_*; do require_unused "$files"; rm -rf --one-file-system -- "$files"; done
    fi
  done
)
`;
