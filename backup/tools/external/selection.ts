// Chooses the backups whose files a check reads.
import type { Backup } from '../../../wal/archive-contents/backups.ts';

/** Returns all backups, or else those of `only` and the newest one, because neither tool reads a backup back after taking it. */
export const selectChecked = <T extends Backup>(
  backups: readonly T[],
  only: readonly Backup[] | undefined,
): readonly T[] =>
  backups.filter((backup) => backup === backups.at(-1) || (only?.some(({ id }) => id === backup.id) ?? true));
