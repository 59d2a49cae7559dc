// The two ways in which backups of Barman expire: cfha deletes them after `backup.barman_keep_days`, or `barman cron`
// applies Barman's own `retention_policy`.
import { dirname, join } from 'node:path';
import { timeOfDayMs } from '../../../lib/host/clock.ts';
import { deleteFile, isMissing } from '../../../lib/host/files/disk.ts';
import type { Job } from '../../../lib/jobs/job.ts';
import type { Backup } from '../../wal/archive-contents/backups.ts';
import { listExpiredByAge } from '../../rules/retention.ts';
import { writePrivateFile } from '../../work-directory.ts';
import { describeFailure, ToolError } from '../external/program.ts';
import type { Retention } from '../tool.ts';
import { locateData, type Barman, type Catalog } from './catalog.ts';
import type { StoredBackup } from './formats.ts';

export function openRetention(
  job: Job,
  getBarman: () => Promise<Barman>,
  getCatalog: () => Promise<Catalog>,
): Retention {
  const keepDays = job.settings.backup?.barman_keep_days;
  return {
    applies: 'before backup',
    propose: async ({ backups, lineage }) => {
      if (keepDays === undefined) return undefined;
      const barman = await getBarman();
      const old = listExpiredByAge({ backups, unreadable: [] }, lineage, { nowMs: timeOfDayMs(), keepDays });
      const ids = await selectByKeep(barman, old, 'nokeep');
      const remove = async (removed: readonly string[]): Promise<void> => {
        for (const id of removed) await barman.run('delete', barman.server, id);
      };
      return ids.length === 0 ? undefined : { ids, isByAge: true, remove };
    },
    findHold: async () => {
      const barman = await getBarman();
      const { backups } = await getCatalog();
      const hasPolicy = Boolean(barman.settings.retention_policy);
      if (hasPolicy)
        barman.warn(
          'barman cron removes backups without verifying the others. Replace Barman’s retention_policy by backup.barman_keep_days',
        );
      return hasPolicy || backups.some((one) => isHeld(barman, one))
        ? (backup) => holdOnly(barman, backups, backup)
        : undefined;
    },
  };
}

/**
 * Returns the target of `barman keep` for a backup. `list-backup` shows it only under a retention policy. Before
 * version 2.14 the command is unknown, which gives exit code 2.
 */
async function readKeep({ attempt, server }: Barman, id: string): Promise<string> {
  const result = await attempt('keep', '--status', server, id);
  const [, target] = /Keep: (\w+)/.exec(result.stdout) ?? [];
  if (target === undefined && result.code !== 2) throw new ToolError(`barman keep failed: ${describeFailure(result)}`);
  return target ?? 'nokeep';
}

export async function selectByKeep(
  barman: Barman,
  ids: readonly string[],
  target: 'nokeep' | 'standalone',
): Promise<readonly string[]> {
  const selected: string[] = [];
  for (const id of ids) if ((await readKeep(barman, id)) === target) selected.push(id);
  return selected;
}

/** This file tells a `barman keep` by cfha from one by an administrator, which is never released. */
const locateHoldNote = (barman: Barman, backup: StoredBackup): string =>
  join(dirname(locateData(barman, backup)), 'cfha-keep');

const isHeld = (barman: Barman, backup: StoredBackup): boolean => !isMissing(locateHoldNote(barman, backup));

/** Barman can keep only a full backup. */
async function holdOnly(barman: Barman, backups: readonly StoredBackup[], wanted: Backup | undefined): Promise<void> {
  const held = wanted && backups.find(({ id }) => id === (wanted.parent ?? wanted.id));
  if (held !== undefined) await hold(barman, held);
  for (const backup of backups.filter((one) => one !== held && isHeld(barman, one))) {
    if ((await readKeep(barman, backup.id)) === 'full') await barman.run('keep', '--release', barman.server, backup.id);
    deleteFile(locateHoldNote(barman, backup));
  }
}

async function hold(barman: Barman, backup: StoredBackup): Promise<void> {
  if ((await readKeep(barman, backup.id)) !== 'nokeep') return;
  writePrivateFile(locateHoldNote(barman, backup), 'cfha keeps this backup while a later one is damaged.\n');
  await barman.run('keep', '--target=full', barman.server, backup.id);
  barman.warn(`Barman now keeps the backup ${backup.id}, because a later one is damaged`);
}
