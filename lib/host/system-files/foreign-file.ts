// Edits a file that belongs to the administrator or to another program, such as /etc/fstab.
import { spawnSync } from 'node:child_process';
import { readFileSync, realpathSync } from 'node:fs';
import { withRegularFile } from '../files/bounded-read.ts';
import { OperationalError, programPath, type Argv } from '../processes/exec.ts';

/**
 * Shell functions for a script with `set -e`. Owner, mode, ACL and SELinux label of the file stay, and a link to it
 * remains a link.
 *
 * - `edit_file FILE COMMAND …`: replaces the file by the output of the command, which gets the old bytes as its input.
 *   The command can test its output, which is in the file `$draft`. If the command fails, the file stays. The
 *   replacement is atomic, unless the file is a mount point, as /etc/hosts is in a container.
 * - `append_line FILE LINE`: adds a line, after it has ended a last line that has no newline. A missing file is
 *   created.
 */
export const editFileFunctions = String.raw`edit_file() (
  edited=$(readlink -f -- "$1"); shift
  [ -f "$edited" ] || { echo "$edited is not a regular file" >&2; exit 1; }
  draft=$edited.cfha-new~
  trap 'rm -f -- "$draft"' EXIT
  rm -f -- "$draft"; umask 077
  "$@" <"$edited" >"$draft"
  cp --attributes-only --preserve=all --no-preserve=timestamps -- "$edited" "$draft"
  sync -- "$draft"
  if findmnt --mountpoint "$edited" >/dev/null; then cat -- "$draft" >"$edited"; else mv -fT -- "$draft" "$edited"; fi
)
append_line() {
  [ -e "$1" ] || : >>"$1"
  edit_file "$1" env LC_ALL=C line="$2" awk '{ print } END { print ENVIRON["line"] }'
}
`;

const addHostScript = `${editFileFunctions}append_line /etc/hosts "$1 $2"`;

export function addHostArgv(address: string, name: string): Argv {
  return ['sh', '-euc', addHostScript, 'hosts', address, name];
}

/**
 * Prints /etc/hosts with `name` at `address`. The other names of a line stay, as do the addresses of the other IP
 * family.
 */
const setHostAwk = `{ kept = ""; found = 0; comment = index($0, "#") ? " " substr($0, index($0, "#")) : ""; entry = $0; sub(/#.*/, "", entry)
  count = split(entry, word)
  for (i = 2; i <= count; i++) if (tolower(word[i]) == tolower(name)) found = 1; else kept = kept " " word[i]
  if (!found || (word[1] ~ /:/) != (address ~ /:/)) print; else if (kept != "") print word[1] kept comment }
END { print address " " name }`;

const setHostScript = `${editFileFunctions}edit_file "$1" env LC_ALL=C awk -v address="$2" -v name="$3" "$4"`;

export function setHostArgv(address: string, name: string, file = '/etc/hosts'): Argv {
  return ['sh', '-euc', setHostScript, 'hosts', file, address, name, setHostAwk];
}

// The input is incomplete if cfha is killed.
const replaceContentScript = `${editFileFunctions}new_content() { cat <&3; [ "$(stat -c %s -- "$draft")" = "$1" ]; }
edit_file "$1" new_content "$2" 3<&0`;

/**
 * Changes a file of root's on this host. `change` gets one character for each byte. Unlike `rewriteFile`, this keeps
 * the SELinux label, without which cron ignores a table.
 */
export function editSystemFile(file: string, change: (text: string) => string): void {
  const input = Buffer.from(
    change(withRegularFile(realpathSync(file), (handle) => readFileSync(handle, 'latin1'))),
    'latin1',
  );
  const { status, stderr, error } = spawnSync(
    'sh',
    ['-euc', replaceContentScript, 'edit', file, String(input.length)],
    { input, env: { PATH: programPath } },
  );
  if (status !== 0) throw new OperationalError(`${file} cannot be changed: ${error?.message ?? String(stderr).trim()}`);
}
