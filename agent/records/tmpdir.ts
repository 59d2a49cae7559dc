// Creates tmpdir, the directory for the state files of this agent and of the pgsql agent. The directory belongs to the
// service user.
import { makeDirectory } from '../../lib/host/files/disk.ts';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import { asTargetOwner } from '../../lib/host/files/as-owner.ts';
import { quoted } from '../../lib/host/processes/shell.ts';
import type { ActionContext } from '../context.ts';

/**
 * Creates tmpdir. The agent gives an existing directory to the service user only if root alone can change the
 * directories on the path. Otherwise another user could redirect that chown by a symbolic link. The group stays
 * unchanged, as with the pgsql agent. Throws `OperationalError` if tmpdir does not belong to the service user, and an
 * unprivileged user could have created the directory.
 */
export function makeTmpdir({ call, user }: Pick<ActionContext, 'call' | 'user'>): void {
  const { tmpdir } = call.parameters;
  asTargetOwner(tmpdir, user, () => {
    createServiceUserDirectory(tmpdir, user);
  });
}

function createServiceUserDirectory(path: string, user: ActionContext['user']): void {
  try {
    makeDirectory(path, { uid: user.uid, gid: -1, mode: 0o700 });
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EPERM') throw error;
    throw new OperationalError(
      `tmpdir ${path} does not belong to ${user.name}, and cannot be used: chown ${user.name} ${quoted(path)}`,
    );
  }
}
