// Gives a running standby those slots of the stopped primary that need no restart, and finds the others.
import { asServiceUser } from '../../host/files/as-owner.ts';
import { OperationalError } from '../../host/processes/exec.ts';
import { openSession, type ConnectionTarget } from '../client/session.ts';
import { isTrueSetting } from '../settings/config-text.ts';
import { formatLsn, type Lsn } from '../wal/lsn.ts';
import type { WalOwner } from '../wal/unsent/folder.ts';
import type { SlotBundle } from './bundle.ts';
import { findInstallObstacle, markSlotsOfPrimary } from './install.ts';
import { listStoredSlots, type SlotState } from './stored.ts';

/** `superuser`: a login to the standby. `configured`: the settings of its next start. */
export type Successor = WalOwner &
  Readonly<{ superuser: ConnectionTarget; configured: Readonly<Record<string, string>> }>;

/** A slot retains whole segments, so any position before the result retains as much as `at`. */
function findSegmentEnd(at: Lsn, segmentBytes: number): Lsn {
  return (at / BigInt(segmentBytes) + 1n) * BigInt(segmentBytes);
}

const retainsOnlyWal = ({ isLogical, isValid, holdsRows }: SlotState): boolean => !isLogical && isValid && !holdsRows;

/** A standby's new slot starts at its last restartpoint. `$2`: where that must lie before; null for an unused slot. */
const createSql = `select pg_create_physical_replication_slot($1, $2::pg_lsn is not null) from pg_control_checkpoint()
 where redo_lsn < $2::pg_lsn is not false and not exists (select from pg_replication_slots where slot_name = $1)`;

async function createPhysicalSlots({ slots, segmentBytes }: SlotBundle, successor: Successor): Promise<void> {
  const physical = slots.filter(retainsOnlyWal);
  if (physical.length === 0) return;
  const session = await openSession(successor.superuser);
  try {
    for (const { name, restartLsn } of physical) {
      const end = restartLsn === undefined ? null : formatLsn(findSegmentEnd(restartLsn, segmentBytes));
      const created = await session.query(createSql, [name, end]);
      if (created.length > 0) markSlotsOfPrimary([name], successor);
    }
  } finally {
    session.end();
  }
}

type Comparison = Readonly<{ segmentBytes: number; synchronises: boolean }>;

function retainsSameWal(wanted: SlotState, own: SlotState, segmentBytes: number): boolean {
  if (wanted.restartLsn === undefined) return true;
  return own.restartLsn !== undefined && own.restartLsn < findSegmentEnd(wanted.restartLsn, segmentBytes);
}

/** Returns true if the consumer of the primary's slot misses nothing with the standby's slot of that name. */
function canContinue(wanted: SlotState, own: SlotState, { segmentBytes, synchronises }: Comparison): boolean {
  if (!own.isValid) return false;
  if (wanted.isLogical) return synchronises && wanted.isFailover && own.isSynced;
  return retainsOnlyWal(wanted) && !own.isLogical && retainsSameWal(wanted, own, segmentBytes);
}

/**
 * Returns the bundle with only the slots that `installSlots` must write. Throws if that would fail, or if the server
 * would not start afterwards.
 */
export async function adoptSlots(bundle: SlotBundle, successor: Successor): Promise<SlotBundle> {
  const { data, user, configured } = successor;
  const obstacle = findInstallObstacle(bundle, successor, configured);
  if (obstacle !== undefined) throw new OperationalError(obstacle);
  await createPhysicalSlots(bundle, successor);
  const own = asServiceUser(user, () => listStoredSlots(data));
  const synchronises = isTrueSetting(configured['sync_replication_slots']);
  const comparison = { segmentBytes: bundle.segmentBytes, synchronises };
  const isContinued = (slot: SlotState): boolean =>
    own.some((one) => one.name === slot.name && canContinue(slot, one, comparison));
  return { ...bundle, slots: bundle.slots.filter((slot) => !isContinued(slot)) };
}
