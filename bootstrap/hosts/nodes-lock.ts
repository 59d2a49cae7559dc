// Locks all nodes, so that only one cfha bootstrap changes a region at a time. A program on each node holds the lock while the ssh
// connection is open, so the lock is released even if cfha is killed.
import type { Connections } from '../../lib/host/connections.ts';
import { regionLockFile, regionLockHolderFile } from '../../lib/change-marks.ts';
import type { Message } from '../messages/messages.ts';

// Takes the lock and records the holder in a file. `cat` waits until cfha closes the connection. The lock file has mode 0600, because any
// user who can open the file could take the lock. chmod corrects the mode of a file that an earlier version of cfha created.
export const holdLockScript = `umask 077
exec 9>>${regionLockFile}
chmod 0600 ${regionLockFile}
if flock -n 9; then printf '%s\\n' "$1" >${regionLockHolderFile}; echo held; cat >/dev/null; rm -f ${regionLockHolderFile}
else cat ${regionLockHolderFile}; exit 75; fi`;

export type NodesLock = { readonly release: () => Promise<void> };

/** Locks all nodes, in the order of their names. Returns the message HOST_LOCKED if another cfha bootstrap has locked one of them. */
export async function lockNodes(
  hosts: Pick<Connections, 'hold'>,
  who: string,
  names: readonly string[],
): Promise<NodesLock | Message> {
  const held: NodesLock[] = [];
  const release = async (): Promise<void> => {
    await Promise.all(held.map((one) => one.release()));
  };
  for (const name of names.toSorted()) {
    const one = await hosts.hold(name, ['sh', '-c', holdLockScript, 'lock', who]);
    if ('refused' in one) {
      await release();
      return { code: 'HOST_LOCKED', host: name, holder: one.refused.trim() || 'the holder of the lock is unknown' };
    }
    held.push(one);
  }
  return { release };
}
