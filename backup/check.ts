// Implements the reading of `cfha backup check`: the files of the backups, their WAL, the archive's end and the age of the newest backup.
import { timeOfDayMs } from '../lib/host/clock.ts';
import { OperationalError } from '../lib/host/processes/exec.ts';
import type { Job } from '../lib/jobs/job.ts';
import { maxJobAgeSeconds } from '../meta/job-results.ts';
import type { Backup } from '../wal/archive-contents/backups.ts';
import { formatEndTime } from './backup-text.ts';
import { surveyReach, type Reach } from './reach.ts';
import { isDatedAhead } from './rules/retention.ts';
import { selectDailyPart } from './rules/schedule.ts';
import { isInTimelineHistory } from './rules/target.ts';
import type { Damage } from './tools/tool.ts';

type Finding = { readonly code: string; readonly says: string };

type StoreCheck = {
  readonly damage: readonly Damage[];
  /** The damage, and BACKUP_OLD. */
  readonly findings: readonly Finding[];
  /** Whether the archive's end was compared with a server. */
  readonly isEndChecked: boolean;
  /** The report for an administrator. */
  readonly text: string;
};

/** `mayRotate`: of a large store, read only the day's backup and the WAL after it. The names of all segments are still checked. */
export async function checkStore(job: Job, mayRotate: boolean): Promise<StoreCheck> {
  const reach = await surveyReach(job);
  const { backups, lineage } = reach.store;
  const usable = backups.filter((backup) => isInTimelineHistory(backup, lineage));
  const part = mayRotate && reach.gaps.size === 0 ? selectDailyPart(usable) : undefined;
  job.progress('reading the backups and their WAL');
  const damage = await findDamage(reach, { part, first: part ?? usable[0] });
  const findings = [...damage, ...checkBackupAge(usable)];
  const todo = `To do: ${reach.lostEnd === undefined ? '' : 'repair the archiving (see cfha wal status); then '}cfha backup take --full, so that restores to later times do not need these files`;
  const lines = [...findings.map(({ code, says }) => `[${code}] ${says}`), todo];
  const text = findings.length === 0 ? describeUndamagedStore(reach, part) : lines.join('\n');
  return { damage, findings, isEndChecked: reach.server.claims !== undefined, text };
}

/** Throws if a running server could not be asked: that server may be losing its WAL right now. */
function describeUndamagedStore({ server }: Reach, part: Backup | undefined): string {
  const unknown = 'The files that were read have no damage. Whether the archive has the latest commits is unknown';
  if (server.error !== undefined)
    throw new OperationalError(`${unknown}, because this node’s server does not answer: ${server.error}`);
  if (server.claims === undefined) return `${unknown}, because no server runs on this node. Check on the primary.`;
  return part
    ? `The backup ${part.id} and all later WAL are intact. To read all backups: cfha backup check`
    : 'The backups are intact.';
}

async function findDamage(
  { store: { tool, lineage }, lostEnd }: Reach,
  { part, first }: { readonly part: Backup | undefined; readonly first: Backup | undefined },
): Promise<readonly Damage[]> {
  const found = [...(await tool.checkBackups(part && [part])), ...(first ? await tool.checkWal(first, lineage) : [])];
  if (lostEnd !== undefined) found.push({ code: 'BACKUP_DAMAGED', says: lostEnd });
  return found.filter(({ says }, n) => found.findIndex((one) => one.says === says) === n);
}

function checkBackupAge(usable: readonly Backup[]): readonly Finding[] {
  if (usable.length === 0) return [{ code: 'BACKUP_OLD', says: 'no backup can be restored to the current timeline' }];
  const newest = usable.findLast((backup) => !isDatedAhead(backup, timeOfDayMs()));
  if (newest === undefined) return [{ code: 'BACKUP_OLD', says: 'all backups have a time in the future' }];
  return timeOfDayMs() - newest.endedMs > maxJobAgeSeconds.backup * 1000
    ? [{ code: 'BACKUP_OLD', says: `the newest backup is from ${formatEndTime(newest)}` }]
    : [];
}
