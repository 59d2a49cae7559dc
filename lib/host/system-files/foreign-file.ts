// Edits a file that belongs to the administrator or to another program, such as /etc/fstab.
import { spawnSync } from 'node:child_process';
import { readFileSync, realpathSync } from 'node:fs';
import { withRegularFile } from '../files/bounded-read.ts';
import { createFile, exists, replaceByDraft } from '../files/disk.ts';
import { getOwnIdentity } from '../identity.ts';
import { formatErrorMessage } from '../system-error.ts';
import { OperationalError, programPath } from '../processes/exec.ts';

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
