// Edits a file that belongs to the administrator or to another program, such as /etc/fstab.
import { spawnSync } from 'node:child_process';
import { readFileSync, realpathSync } from 'node:fs';
import { withRegularFile } from '../files/bounded-read.ts';
import { createFile, exists, replaceByDraft } from '../files/disk.ts';
import { getOwnIdentity } from '../identity.ts';
import { formatErrorMessage } from '../system-error.ts';
import { OperationalError, programPath } from '../processes/exec.ts';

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

/**
 * Changes a file of root's on this host, atomically unless it is a mount point. Owner, mode, ACL and SELinux label
 * stay, and a link remains a link; `rewriteFile` loses the label, without which cron ignores a table. `change` gets one
 * character for each byte. `test` gets the path of the new content, and throws to keep the old one.
 */
export function editSystemFile(file: string, change: (text: string) => string, test?: (draft: string) => void): void {
  try {
    const target = realpathSync(file);
    const text = change(withRegularFile(target, (handle) => readFileSync(handle, 'latin1')));
    replaceByDraft(target, Buffer.from(text, 'latin1'), (draft) => {
      test?.(draft);
      copyAttributes(target, draft);
    });
  } catch (error) {
    if (error instanceof OperationalError) throw error;
    throw new OperationalError(`${file} cannot be changed: ${formatErrorMessage(error)}`);
  }
}

/** Node.js cannot read extended attributes. */
function copyAttributes(from: string, to: string): void {
  const words = ['--attributes-only', '--preserve=all', '--no-preserve=timestamps', '--', from, to];
  const { status, stderr, error } = spawnSync('cp', words, { env: { PATH: programPath }, encoding: 'utf8' });
  if (status !== 0) throw error ?? new Error(stderr.trim());
}

/** Adds a line, after it has ended a last line that has no newline. A missing file is created with `mode`. */
export function appendSystemLine(file: string, line: string, mode = 0o644): void {
  if (!exists(file)) createFile(file, '', { ...getOwnIdentity(), mode });
  const bytes = Buffer.from(line).toString('latin1');
  editSystemFile(file, (text) => `${text}${text === '' || text.endsWith('\n') ? '' : '\n'}${bytes}\n`);
}
