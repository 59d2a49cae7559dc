// Completes an unpacked tar file: stages its tablespaces, adds the other files of `pg_basebackup --format=tar`, and
// verifies the result.
import { rootScriptArgv } from '../../../../lib/host/files/owner-script.ts';
import type { Argv } from '../../../../lib/host/processes/exec.ts';
import { serviceUser } from '../../data-directory.ts';
import { clientFunctions } from '../clients.ts';
import { listDestinationWords, tablespaceFunctions, type Destination } from '../tablespaces.ts';
import { tarFunctions, tarVariables } from '../tar.ts';

// Prints `part NAME` for each further tar file that is needed. PostgreSQL would make the links of tablespace_map, which
// lead to the source's directories, so that file is removed.
const stageProgram = `${tablespaceFunctions}${clientFunctions}umask 077
bindir=$1; cd "$2" || exit 1
if [ ! -e backup_label ]; then
  state=$(LC_ALL=C "$bindir/pg_controldata" . | sed -n 's/^Database cluster state: *//p')
  case $state in 'shut down'*) [ ! -e postmaster.pid ] ;; *) false ;; esac ||
    fail 'the tar was packed while its server ran or after a crash, and has no backup_label. Shut the server down and pack it again, or use pg_basebackup'
fi
mkdir -p pg_wal pg_tblspc; : >>cfha-tablespaces
while read -r oid location; do
  decode "$location"; stage_location "$oid" "$decoded"
  mv -t "$staged" -- "pg_tblspc/$oid/PG_$major"_*; rm -rf -- "pg_tblspc/\${oid:?}"
  ln -s -- "$staged" "pg_tblspc/$oid"
done <cfha-tablespaces
if [ -e backup_label ]; then
  [ -e "pg_wal/$(sed -n 's/^START WAL LOCATION.*(file \\(.*\\))$/\\1/p' backup_label)" ] || echo 'part pg_wal'
  [ ! -e tablespace_map ] || LC_ALL=C sed -n 's/\\\\\\\\/\\\\/g; /^[0-9][0-9]* /p' tablespace_map | while read -r oid location; do
    [ ! -e "pg_tblspc/$oid" ] || continue
    stage_location "$oid" "$location"; ln -s -- "$staged" "pg_tblspc/$oid"; echo "part $oid"
  done
fi
rm -f -- cfha-tablespaces tablespace_map`;

const unpackPartProgram = `umask 077
cd -P "$1" || exit 1
tar --extract "$2" --file=- --no-same-owner --no-same-permissions
odd=$(find . ! -type f ! -type d -print -quit)
[ -z "$odd" ] || { echo "the tar contains $odd, which is neither a file nor a directory" >&2; exit 1; }`;

// A manifest counts only if it belongs to this backup. An administrator may have changed or added other files than the
// data.
const verifyProgram = `bindir=$1; cd "$2" || exit 1
[ -e backup_label ] && [ -e backup_manifest ] || exit 0
start=$(sed -n 's/^START WAL LOCATION: \\([^ ]*\\) .*/\\1/p' backup_label)
if grep -qF "\\"Start-LSN\\": \\"$start\\"" backup_manifest; then
  set --
  for name in * .[!.]* tablespace_map $(sed -n 's/^{ "Path": "\\([^/" ]*\\).*/\\1/p' backup_manifest | sort -u); do
    case $name in base | global | pg_tblspc | pg_xact | pg_multixact | pg_twophase) ;; *) set -- "$@" "--ignore=$name" ;; esac
  done
  "$bindir/pg_verifybackup" --quiet --exit-on-error --no-parse-wal "$@" .
fi`;

const completeProgram = `${tarFunctions}opener=$1 stage=$2 unpack=$3 verify=$4 folder=\${5%/*} owner=$6 bindir=$7 data=$8; shift 8
output=$(as_user "$owner" sh -euc "$stage" stage "$@" "$bindir" "$data")
printf '%s\\n' "$output"
for part in $(printf '%s\\n' "$output" | sed -nE 's/^part (pg_wal|[0-9]+)$/\\1/p'); do
  into=$data/pg_tblspc/$part; [ "$part" != pg_wal ] || into=$data/pg_wal
  set -- "$folder/$part".tar*
  open_tar "$1" "$owner" sh -euc "$unpack" unpack "$into" COMPRESSION
done
if [ -f "$folder/backup_manifest" ] && as_user "$owner" test ! -e "$data/backup_manifest"; then
  open_tar "$folder/backup_manifest" "$owner" dd status=none conv=excl "of=$data/backup_manifest"
fi
as_user "$owner" sh -euc "$verify" verify "$bindir" "$data"
as_user "$owner" rm -f -- "$data/backup_manifest"`;

type UnpackedTar = Readonly<{ tar: string; bindir: string; data: string; destination: Destination }>;

/** Returns root's command that runs after `unpackTarArgv`. The output is for `listMoveNotes`. */
export function completeTarArgv({ tar, bindir, data, destination }: UnpackedTar): Argv {
  const programs = [tarVariables.opener, stageProgram, unpackPartProgram, verifyProgram];
  return rootScriptArgv(completeProgram, [
    'complete-tar',
    ...programs,
    tar,
    serviceUser,
    bindir,
    data,
    ...listDestinationWords(destination),
  ]);
}
