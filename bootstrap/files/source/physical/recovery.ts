// Brings a physical copy into a consistent state, and reads the result.
import { rootScriptArgv } from '../../../../lib/host/files/owner-script.ts';
import type { Argv } from '../../../../lib/host/processes/exec.ts';
import { confinementArgv } from '../../../../lib/postgres/second-server/confinement.ts';
import { serviceUser } from '../../data-directory.ts';
import { type PrivateServer } from '../clients.ts';
import { comparisonFunctions } from '../comparison.ts';
import { formatPrivateConnection } from '../../private-socket.ts';
import { confinementHint, libraryDirectoriesFunction } from '../../../../lib/postgres/second-server/installation.ts';

// The WAL of a base backup may create a tablespace at the source's path, which may be in use on this host. So the
// replay is confined to the copy and its staged tablespaces (docs/decisions/0036).
const recoverProgram = `${libraryDirectoriesFunction}user=$1 bindir=$2 data=$3; shift 3
as_user "$user" test -e "$data/backup_label" || exit 0
set -- "$@" write "$data" "$data"
for oid in $(as_user "$user" ls -- "$data/pg_tblspc" | grep -x '[0-9]*'); do
  staged=$(as_user "$user" readlink -- "$data/pg_tblspc/$oid")
  set -- "$@" write "$staged" "$staged"
done
libraries=$(list_library_directories as_user "$user" "$bindir/postgres" -D "$data" -C)
set -f; IFS='
'
for directory in $libraries; do set -- "$@" programs "$directory"; done
"$@" programs "\${bindir%/*}" -- "$bindir/postgres" --single -D "$data" -c archive_mode=off -c log_destination=stderr -c shared_buffers=128MB \\
  -c huge_pages=off -c synchronous_standby_names= postgres </dev/null >/dev/null || {
  echo 'the WAL of the base backup could not be replayed. If a tablespace was created during the backup, take another one. ${confinementHint}' >&2
  exit 1
}`;

/** Returns root's command that replays the WAL of a base backup in `data`. The command does nothing for other data. */
export function recoverArgv(bindir: string, data: string): Argv {
  return rootScriptArgv(recoverProgram, ['recover', serviceUser, bindir, data, ...confinementArgv(serviceUser)]);
}

// The files are verified, so a difference is a later change of the source, which may stay in use. A recovery sets
// sequences ahead, and empties unlogged tables, which have a remark of their own. settings-program.ts has compared the
// server's settings.
const compareProgram = `${comparisonFunctions}umask 077
IFS= read -r password
bindir=$1 work=$2/cfha-comparison here=$3 there=$4 depth=catalog
mkdir -- "$work"; : >"$work/source"
try_database() { error=$({ print_database "$@" >&3; } 2>&1) || remark 'kept uncompared' "$3 ($error)" >>"$work/remarks"; } 3>&1
read_server() { print_server "$1" "$depth"; each_database "$1" try_database "$1" "$depth"; }
: >"$work/remarks"
if [ -z "$there" ]; then :
elif super=$(run_sql "$there" postgres 'SHOW is_superuser' 2>&1); then
  case $super in *on) depth=count ;; *) remark 'kept uncompared' 'the rows' ;; esac
else remark 'kept uncompared' "all databases ($super)"; there=; fi
read_server "$here" >"$work/result" &
reader=$!
[ -z "$there" ] || read_server "$there" >"$work/source"
wait "$reader"
LC_ALL=C sed -i -E '/^must\\t(sequence|unlogged rows)\\t|^may\\tserver setting\\t/d' "$work/source"
list_losses "$work/source" "$work/result" | LC_ALL=C sed 's/^/remark lost change\\t/'
list_remarks "$work/source" "$work/result"
cat -- "$work/remarks"
rm -rf -- "$work"`;

/**
 * Returns the command that reads each database of the running copy, and compares it with the server at the connection
 * string `source`. That string is empty if there is no such server. The command gets the password on standard input,
 * and prints lines for `listMoveNotes`.
 */
export function compareCopyArgv(server: PrivateServer, source: string): Argv {
  return [
    'sh',
    '-euc',
    compareProgram,
    'compare-copy',
    server.bindir,
    server.data,
    formatPrivateConnection(server),
    source,
  ];
}
