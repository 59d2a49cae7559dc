// Lets the tests of the preflight run programs as the service user, on a node that may still lack that user.
import { execAs, findUser } from '../../../lib/host/identity.ts';
import type { Exec } from '../../../lib/host/processes/exec.ts';
import { serviceUser } from '../../server/data-directory.ts';

export async function findServiceExec(exec: Exec): Promise<Exec | undefined> {
  const user = await findUser(serviceUser, exec);
  return user && execAs(user, exec);
}
