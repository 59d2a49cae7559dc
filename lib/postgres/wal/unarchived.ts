// Archives the WAL that a former primary had not archived yet. As a standby it archives nothing, and a rewind or clone
// removes those segments. After a long outage of the archive, they are the only copy.
import { join } from 'node:path';
import { readByteRange } from '../../host/files/bounded-read.ts';
import { listDirectory } from '../../host/files/disk.ts';
import { formatCommandLine, inputScriptArgv } from '../../host/processes/shell.ts';
import type { Lsn } from './lsn.ts';
import { buildSegmentName } from './timeline-history.ts';
import { isSegmentName, matchesSegmentName } from './wal-files.ts';
import { walHeaderBytes } from './wal-header.ts';

/**
 * Returns the files in a WAL directory that wait for the archive, and end before the LSN `before`; the oldest first.
 * PostgreSQL does not flush a mark `.ready` to disk. So a written segment of the data's timeline counts also if it has
 * no mark.
 */
export function listUnarchivedWal(
  wal: string,
  before: Lsn,
  { timeline, segmentBytes }: { readonly timeline: number; readonly segmentBytes: number },
): readonly string[] {
  const limit = buildSegmentName(timeline, before, segmentBytes);
  const marks = new Set(listDirectory(join(wal, 'archive_status')));
  const hasLostMark = (name: string): boolean =>
    isSegmentName(name) &&
    name.startsWith(limit.slice(0, 8)) &&
    matchesSegmentName(name, readByteRange(join(wal, name), { from: 0, to: walHeaderBytes }));
  return listDirectory(wal)
    .filter(
      (name) => /^[0-9A-F]{24}(\.partial|\.[0-9A-F]{8}\.backup)?$/.test(name) && name.slice(8, 24) < limit.slice(8),
    )
    .filter((name) => !marks.has(`${name}.done`) && (marks.has(`${name}.ready`) || hasLostMark(name)))
    .toSorted();
}

// Arguments: the program postgres, the data directory, postgresql.conf and a restore_command. The server reads its own
// configuration, so a repaired archive_command applies at once. Many commands refuse a file that the archive has
// already; restore_command shows that case.
const archiveFunctions = `postgres=$1 data=$2 config=$3 restore=$4; shift 4
cd "$data" || exit 1
command=$("$postgres" -D "$data" -c "config_file=$config" -C archive_command)
case $command in '' | '(disabled)') echo 'archive_command is not set' >&2; exit 1 ;; esac
run() {
  path=$(printf '%s\\n' "$2" | sed 's/[|&\\\\]/\\\\&/g')
  printf '%s\\n' "$1" | sed "s/%%/\\n/g; s/%[fr]/$3/g; s|%p|$path|g; s/\\n/%/g" | ${formatCommandLine(inputScriptArgv)}
}
is_archived() (
  trap 'rm -f -- "$1.archived"' EXIT
  [ -n "$restore" ] && run "$restore" "$1.archived" "\${1##*/}" 2>/dev/null && cmp -s -- "$1" "$1.archived"
)
archive() { run "$command" "$1" "\${1##*/}" || is_archived "$1"; }
`;

export const archiveScripts = {
  /** Archives the file whose path follows. */
  file: `${archiveFunctions}archive "$1"`,

  /**
   * Archives and removes the files of the directory whose path follows. Fails if a file remains; gives up after three
   * failures in a row.
   */
  queue: `${archiveFunctions}exec 9<"$1"; flock -n 9 || { echo "another process archives $1" >&2; exit 1; }
# A command may use %p without quotes, because PostgreSQL gives it a plain path.
case $1 in *[!A-Za-z0-9/._+@-]*) set -- "/proc/$$/fd/9" ;; esac
failures=0 code=0
for mark in "$1"/archive_status/*; do
  [ -e "$mark" ] || continue
  name=\${mark##*/}; name=\${name%.*}
  if [ ! -e "$1/$name" ] || archive "$1/$name"; then rm -f -- "$1/$name" "$mark"; failures=0
  else failures=$((failures + 1)) code=1; [ "$failures" -lt 3 ] || break; fi
done
exit "$code"`,
} as const;
