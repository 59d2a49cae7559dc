// Reads the free space of the file system of pg_wal, if a standby has logical slots without a consumer. Such slots
// retain WAL and can fill the disk.
import { statfsSync } from 'node:fs';
import { asServiceUser } from '../../lib/host/files/as-owner.ts';
import type { ActionContext } from '../context.ts';
import { getServerStatus, type Snapshot } from '../snapshot.ts';

export function readWalDiskSpace({ call, user }: ActionContext, seen: Snapshot): Pick<Snapshot, 'walDisk'> {
  const answer = getServerStatus(seen);
  if (answer?.inRecovery !== true || answer.strayLogicalSlots.length === 0) return {};
  try {
    const { bavail, blocks, bsize } = asServiceUser(user, () => statfsSync(`${call.parameters.pgdata}/pg_wal`));
    return { walDisk: { freeBytes: bavail * bsize, bytes: blocks * bsize } };
  } catch {
    return {}; // without a known size the agent drops no slot
  }
}
