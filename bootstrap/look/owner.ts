// The rights of the service user, with which the look reads what that user can change (docs/decisions/0019). A process
// of cfha for that user would double the cost of the look.
import { asServiceUser } from '../../lib/host/files/as-owner.ts';
import { getOwnIdentity, type User } from '../../lib/host/identity.ts';
import type { Exec } from '../../lib/host/processes/exec.ts';

export type Owner = Readonly<{
  exec: Exec;
  /** `work` must be synchronous. */
  read: <T>(work: () => T) => T;
}>;

export function actAs(user: User, exec: Exec): Owner {
  // Unlike runuser, setpriv logs no session, and leaves no process between a time limit and the program.
  const setpriv = ['setpriv', `--reuid=${user.uid}`, `--regid=${user.gid}`, '--init-groups'] as const;
  return {
    exec: (command) =>
      exec({
        ...command,
        argv: getOwnIdentity().uid === 0 ? [...setpriv, ...command.argv] : command.argv,
        env: { HOME: user.home, ...command.env },
      }),
    read: (work) => asServiceUser(user, work),
  };
}
