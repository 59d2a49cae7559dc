// Separates restored data from their original, if the new region has another name. The program runs as the service
// user, while the data still have the postgresql.auto.conf of the restore.
import type { Argv } from '../../lib/host/processes/exec.ts';
import { formatAssignments } from '../../lib/host/processes/shell.ts';
import { quoteConfigValue } from '../../lib/postgres/settings/config-text.ts';
import type { RegionContext } from '../context.ts';
import { findOwnArchiveCommand, isWrittenByRegion, type BackupPlace } from './backup-source.ts';
import { regionNameFilter } from '../files/data-directory.ts';

// Data that another region has backed up become a database system of their own:
// - The subscriptions are disabled and lose their slots, because the publishers keep these slots for the original.
// - The data get a new system identifier, the first 8 bytes of pg_control. `cfha wal`, pgBackRest and PostgreSQL's
//   replication compare it, and so refuse the copy from then on, whatever a later region file says. pg_resetwal writes
//   the file's checksum and a first WAL segment; it loses nothing after a clean shutdown. pg_createsubscriber separates
//   a copy in the same way.
const separateCopyProgram = `cd "$building" || exit 1
fail() { echo "$*" >&2; exit 1; }
control() { LC_ALL=C "$bindir/pg_controldata" -D . | sed -n "s/^$1: *//p"; }
touch cfha.conf
original=$(${regionNameFilter} <cfha.conf)
if [ "$original" = "$region" ]; then echo end; exit; fi
if [ "$is_shared" = yes ] || sed 's/[[:space:]]*$//' cfha.conf | grep -qxF -e "$archiving"; then
  fail "the backup is not one of the region $region, which would write into the archive of the original. Give the copy an archive of its own"
fi
echo 'UPDATE pg_catalog.pg_subscription SET subenabled = false, subslotname = NULL' |
  "$bindir/postgres" --single -D . --config-file=/dev/null -c exit_on_error=on -c default_transaction_read_only=off postgres >/dev/null
[ "$(control 'Database cluster state')" = 'shut down' ] || fail 'the restored server has not shut down cleanly'
former=$(control 'Database system identifier')
# Only the lower half is random: the upper one is the time of initdb, and keeps the number positive.
head -c 4 /dev/urandom | dd of=global/pg_control conv=notrunc status=none
"$bindir/pg_resetwal" --force -D . >&2
[ "$(control 'Database system identifier')" != "$former" ] || fail 'the system identifier has not changed. Run the same command again'
for history in pg_wal/*.history; do [ ! -f "$history" ] || : >"pg_wal/archive_status/\${history##*/}.ready"; done
echo "copy $original"
echo end`;

/** Returns the command that separates restored data from their original, unless they are those of this region. */
export function separateCopyArgv({ spec, layout: { building, bindir } }: RegionContext, place: BackupPlace): Argv {
  const archiving = `archive_command = ${quoteConfigValue(findOwnArchiveCommand(spec))}`;
  const variables = {
    building,
    bindir,
    region: spec.region,
    archiving,
    is_shared: isWrittenByRegion(spec, place) ? 'yes' : 'no',
  };
  return ['sh', '-euc', formatAssignments(variables) + separateCopyProgram, 'separate'];
}
