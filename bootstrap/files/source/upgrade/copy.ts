// The shell programs that copy the data of `postgres.source.upgrade`, and turn the upgraded copy into the new instance.
// pg_upgrade runs on that copy with hard links. So it never writes to the source, and the copy can use reflinks, which
// do not work between confined mounts.
import { volumeFunctions } from '../../../../lib/postgres/data/volumes.ts';
import { clientFunctions, roomFunctions } from '../clients.ts';
import { tablespaceFunctions } from '../tablespaces.ts';
import { oldDataScript } from './old-data.ts';
import { sizeFunctions } from './room.ts';

/** The directory within the old data in which pg_upgrade builds the new ones. Hard links need both in one mount. */
export const innerName = 'pg_cfha_new';
/** The directory within the unfinished instance that holds the copy of the source. */
export const copyName = 'cfha-source';

/** The exit code of `checkUpgradableProgram` if nothing else was found, but the old server runs. */
export const runningCode = 3;

/**
 * Prints why old data cannot be upgraded, and then fails. Changes nothing. Further arguments: the unfinished instance
 * and the new version. XFS and Btrfs may need no room for a copy, and the files of an interrupted run will be removed.
 */
export const checkUpgradableProgram = `${oldDataScript}${volumeFunctions}${sizeFunctions}building=$1 wanted=$2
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

// https://www.postgresql.org/docs/current/storage-file-layout.html, with the names of PostgreSQL 9.
const dataFiles =
  'PG_VERSION postgresql.auto.conf base global pg_clog pg_commit_ts pg_dynshmem pg_logical pg_multixact pg_notify pg_replslot pg_serial pg_snapshots pg_stat pg_subtrans pg_twophase pg_xact';

/**
 * Further arguments: the words of `listDestinationWords`, and the copy's directory. Links are followed, so none leads
 * to the source.
 */
export const copyProgram = `${oldDataScript}${clientFunctions}${roomFunctions}${tablespaceFunctions}copy=$1
umask 077; mkdir -- "$copy" "$copy/pg_tblspc" "$copy/pg_stat_tmp"
control=$(cksum <"$old/global/pg_control")
for link in "$old"/pg_tblspc/[0-9]*; do
  [ -L "$link" ] || continue
  stage_location "\${link##*/}" "$(link_target "$link")"; ln -s -- "$staged" "$copy/pg_tblspc/\${link##*/}"
  with_room "$copy" cp -RL --reflink=auto -t "$staged" -- "$link/PG_$version"_*
done
for name in ${dataFiles}; do
  [ ! -e "$old/$name" ] || with_room "$copy" cp -RL --reflink=auto -t "$copy" -- "$old/$name"
done
wal=pg_wal; [ -e "$old/$wal" ] || wal=pg_xlog
mkdir -- "$copy/$wal"; with_room "$copy" with_wal "$old/$wal" cp -RL --reflink=auto -t "$copy/$wal" --
[ "$(stat -Lc %d -- "$old/$wal")" = "$(stat -Lc %d -- "$old")" ] || remark 'lost WAL volume' "$(realpath -- "$old/$wal")"
[ "$(control 'Database cluster state') $(cksum <"$old/global/pg_control")" = "shut down $control" ] ||
  fail "the server of $old has run during the copy. Keep it stopped, and run the same command again"`;

/** Moves the upgraded data up into the unfinished instance $1, and removes the copy of the source. */
export const unpackProgram = `${volumeFunctions}copy=$1/${copyName}
for link in "$copy"/pg_tblspc/[0-9]*; do [ ! -L "$link" ] || rm -rf -- "$link/PG_$(version_of "$copy")"_*; done
mv -t "$1" -- "$copy/${innerName}"/*; rm -rf -- "$copy"`;
