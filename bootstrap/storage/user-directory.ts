// Creates a private directory for the service user, on a node.
import { isRootControlledPath } from '../../lib/host/files/as-owner.ts';
import { isDirectory, makeDirectory } from '../../lib/host/files/disk.ts';
import { execAs, type User } from '../../lib/host/identity.ts';
import { OperationalError, type Exec } from '../../lib/host/processes/exec.ts';

/** Leaves an existing directory as it is. Root creates it only if no other user can change the path. */
export async function makeUserDirectory(exec: Exec, path: string, user: User): Promise<void> {
  if (isDirectory(path)) return;
  if (isRootControlledPath(path)) return makeDirectory(path, { ...user, mode: 0o700 });
  const { code, stderr } = await execAs(user, exec)({ argv: ['mkdir', '-p', '-m', '0700', '--', path] });
  if (code !== 0)
    throw new OperationalError(
      `${stderr}the user ${user.name} cannot create ${path}. Root does not create it, because another user can change that path. Make ${user.name} the owner of the parent directory`,
    );
}
