// Removes expired backups. The tool only proposes them: nothing expires unless what remains is intact, and a wrong
// clock removes few.
import { timeOfDayMs } from '../../lib/host/clock.ts';
import { describeError, type Job } from '../../lib/jobs/job.ts';
import { limitExpiry } from '../rules/retention.ts';
import { isLargeStore } from '../rules/schedule.ts';
import { listUsableBackups, type StoreBackup } from '../rules/target.ts';
import type { BackupStore } from '../store.ts';
import type { Expiry } from '../tools/tool.ts';
import { findBackupDamage } from './verification.ts';
import { findWalDamage } from './wal-check.ts';

const selectRemovable = ({ ids, isByAge }: Expiry, { backups }: BackupStore): readonly string[] =>
  isByAge ? limitExpiry(ids, backups, timeOfDayMs()) : ids;

/** Returns the steps of `expireBackups`, for `--plan`. */
export async function describeExpiry(store: BackupStore): Promise<readonly string[]> {
  const { retention } = store.tool;
  const condition = 'if the remaining ones are intact';
  if (retention.applies === 'after backup') return [`remove the backups that have expired by then, ${condition}`];
  const expiry = await retention.propose(store, { isPlan: true });
  return expiry ? selectRemovable(expiry, store).map((id) => `remove the expired backup ${id}, ${condition}`) : [];
}

/** A failure is only printed, because it must neither prevent the new backup nor make it count as failed. */
export async function expireBackups(job: Job, store: BackupStore): Promise<void> {
  try {
    const expiry = await store.tool.retention.propose(store, { isPlan: false });
    if (expiry === undefined) return;
    const remaining = listReplacing(listUsableBackups(store), expiry.ids);
    job.progress('reading the backups that will remain, and their WAL');
    const damage = await findRemainingDamage(job, store, remaining);
    if (damage !== undefined) return job.progress(`warning: no backup expires, because ${damage}`);
    const ids = selectRemovable(expiry, store);
    for (const id of ids) job.progress(`removing the expired backup ${id}`);
    await expiry.remove(ids);
    // The tool may have met damage in WAL that is gone now.
    for (const [id, found] of store.verified) if (found.length > 0) store.verified.delete(id);
  } catch (error) {
    job.signal.throwIfAborted();
    job.progress(`warning: the expired backups could not be removed: ${describeError(error)}`);
  }
}

/**
 * Only the later backups replace the expired ones. The damage of an earlier one, which a mirror or an administrator
 * keeps, would stop the expiry for ever. So would that of a backup which only `limitExpiry` spares. An incremental
 * backup can expire while its full one stays.
 */
export function listReplacing<B extends Pick<StoreBackup, 'id' | 'parent'>>(
  backups: readonly B[],
  ids: readonly string[],
): readonly B[] {
  const expired = backups.filter(({ id }) => ids.includes(id));
  const last = expired.findLast(({ parent }) => parent === undefined) ?? expired.at(-1);
  return backups.slice(backups.findIndex((one) => one === last) + 1).filter((one) => !expired.includes(one));
}

/** Of a large store, the two backups count for which no other can stand in: the oldest and the newest. */
const selectEssential = (backups: readonly StoreBackup[]): readonly StoreBackup[] =>
  isLargeStore(backups) ? backups.toSpliced(1, backups.length - 2) : backups;

async function findRemainingDamage(
  job: Job,
  store: BackupStore,
  remaining: readonly StoreBackup[],
): Promise<string | undefined> {
  const [oldest, second] = remaining;
  const newest = remaining.at(-1);
  if (oldest === undefined || newest === undefined) return 'none would remain that leads to the current timeline';
  const ranges = isLargeStore(remaining)
    ? [{ from: oldest, until: second?.end }, { from: newest }]
    : [{ from: oldest }];
  let damage = await findBackupDamage(store, selectEssential(remaining));
  for (const range of ranges) damage ??= await findWalDamage(job, store, range);
  return damage;
}

/**
 * A tool that expires backups by itself cannot be stopped. So that tool must keep the last intact backup before a
 * damaged one, until the damaged one has expired. A failure is only printed.
 */
export async function holdIntactBackup(job: Job, store: BackupStore): Promise<void> {
  try {
    const hold = await store.tool.retention.findHold?.();
    await hold?.(await findBackupBeforeDamage(store));
  } catch (error) {
    job.signal.throwIfAborted();
    job.progress(`warning: no backup could be protected from the tool’s own retention: ${describeError(error)}`);
  }
}

/** The tool removes the oldest backup next, so the others are those that will remain. */
async function findBackupBeforeDamage(store: BackupStore): Promise<StoreBackup | undefined> {
  const usable = listUsableBackups(store);
  const isIntact = async (one: StoreBackup) => (await findBackupDamage(store, [one])) === undefined;
  for (const backup of selectEssential(usable.slice(1))) {
    if (await isIntact(backup)) continue;
    for (const earlier of usable.slice(0, usable.indexOf(backup)).toReversed())
      if (await isIntact(earlier)) return earlier;
  }
  return undefined;
}
