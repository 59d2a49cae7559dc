// Verifies the files of backups, each at most once in a job. The daily job asks three times: before it builds on a
// backup, before it removes one, and in its check.
import { addBases } from '../rules/retention.ts';
import type { StoreBackup } from '../rules/target.ts';
import type { BackupStore } from '../store.ts';
import type { Damage } from '../tools/tool.ts';

/**
 * Returns the damage of some backups and of those that they build on, and the damage that the tool has met outside all
 * backups.
 */
export async function verifyBackups(store: BackupStore, wanted: readonly StoreBackup[]): Promise<readonly Damage[]> {
  const { tool, backups, verified } = store;
  const needed = addBases(wanted, backups);
  const isUnread = ({ id }: StoreBackup): boolean => !verified.has(id);
  if (needed.some(isUnread)) {
    const unread = (await tool.verifiesOnlyAll?.()) ? backups : needed.filter(isUnread);
    const found = await tool.verify(unread);
    for (const { id } of unread)
      verified.set(
        id,
        found.filter(({ backup = id }) => backup === id),
      );
  }
  return needed.flatMap((one) => [...findMissingBasis(one, backups), ...(verified.get(one.id) ?? [])]);
}

/** Returns why one of these backups cannot be restored; undefined if their files are intact. */
export async function findBackupDamage(
  store: BackupStore,
  wanted: readonly StoreBackup[],
): Promise<string | undefined> {
  return (await verifyBackups(store, wanted)).find(({ backup }) => backup !== undefined)?.says;
}

function findMissingBasis(
  { id, parent, basis = parent }: StoreBackup,
  backups: readonly StoreBackup[],
): readonly Damage[] {
  return basis === undefined || backups.some((one) => one.id === basis)
    ? []
    : [{ backup: id, says: `the backup ${id} is based on ${basis}, which is missing` }];
}
