// Saves and restores the files of a data directory that belong only to this node: configuration, certificates, keys.
// pg_rewind and pg_basebackup would replace these files by the primary's files. All commands run as the service user,
// with GNU find(1) and tar(1), which preserve links.
import type { Argv } from '../../host/processes/exec.ts';
import { limits } from '../../limits.ts';

/** The size limit for saved files. A larger file is assumed to be a log and is not saved. */
const maxFileKilobytes = limits.keptNodeFile.max / 1024;

// A shell function that lists the node's own files. The function leaves out the files that PostgreSQL manages:
// https://www.postgresql.org/docs/current/storage-file-layout.html
const listFilesFunction = `list() {
  find . -xdev -mindepth 1 \\( -path ./base -o -path ./global -o -path ./log -o -path ./lost+found -o -path './pg_*' ! -name 'pg_*.conf*' \\) -prune -o \\
    ! \\( -path ./PG_VERSION -o -path './postmaster.*' -o -path './backup_*' -o -path './tablespace_map*' -o -path './*.signal' -o -path './current_logfiles*' \\
      -o -name '*.cfpgsql-new' -o -name '*.log' -o -name '*.csv' -o -path ./core -o -path './core.[0-9]*' \\) \\( "$@" \\)
}`;

const smallFileOrLinkTest = `-type l -o -type f -size -${maxFileKilobytes + 1}k`;

const saveScript = `umask 077
${listFilesFunction}
cd "$1" || exit 1
list \\( ${smallFileOrLinkTest} -o -type d \\) -print0 >"$2.names" || exit 1
tar --create --file="$2.part" --null --no-recursion --ignore-failed-read --files-from="$2.names" || exit 1
rm -f "$2.names" && sync "$2.part" && mv -fT "$2.part" "$2"`;

const restoreScript = `umask 077
${listFilesFunction}
cd "$1" || exit 1
# not -delete, which takes -prune back
list \\( ${smallFileOrLinkTest} \\) -exec rm -f -- {} + || exit 1
tar --extract --preserve-permissions --file="$2" && sync -f .`;

/**
 * Returns the command that saves the node's own files in a tar file. The tar file gets its final name only when it is
 * complete and flushed to disk.
 */
export function saveNodeFilesArgv(data: string, archive: string): Argv {
  return ['sh', '-c', saveScript, 'save', data, archive];
}

/**
 * Returns the command that replaces the node's own files in a data directory by those that `saveNodeFilesArgv` has
 * saved. The command can be repeated.
 */
export function restoreNodeFilesArgv(data: string, archive: string): Argv {
  return ['sh', '-c', restoreScript, 'restore', data, archive];
}

/**
 * Returns the command that prints the first file or directory which the service user cannot write. Such a file would
 * make pg_rewind fail halfway, after other files have changed.
 */
export function findUnwritableArgv(data: string): Argv {
  return ['find', data, '-xdev', '(', '-type', 'f', '-o', '-type', 'd', ')', '!', '-writable', '-print', '-quit'];
}
