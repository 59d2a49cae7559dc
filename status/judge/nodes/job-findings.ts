// Turns the results of backups, trial restores and corruption scans into problems and warnings for the status of a
// region. Messages call a trial restore (`cfha backup prove`) a restore proof. Pure.
import { cleanLine } from '../../../lib/host/foreign-text.ts';
import { findPrimaryNode, type View } from '../../../lib/pacemaker/cib/region-view.ts';
import {
  findBackupTimerInstallTime,
  findNewestJobResult,
  maxJobAgeSeconds,
  readJobResult,
  type NodeAttributes,
} from '../../../meta/job-results.ts';
import { act, type Problem, type Remedy, type Warning } from '../finding.ts';
import { formatLocalTime } from '../cluster/pause-text.ts';
import { formatAction } from '../../../meta/status/codes.ts';

/** Returns a problem for each node on which the last `cfha scan` has found damaged data. */
export function findDamagedNodes(view: View): readonly Problem[] {
  const primary = findPrimaryNode(view)?.name;
  return view.nodes.flatMap(({ name: node, attributes }) => {
    const damage = readJobResult(attributes, 'scan')?.problem;
    const todo = adviseOnDamage(node, primary);
    return damage === undefined
      ? []
      : { code: 'DATA_DAMAGED', node, answer: 'no', says: `on ${node}, ${cleanLine(damage)}`, todo };
  });
}

/** A clone repairs only a standby, and only from an intact primary. */
function adviseOnDamage(node: string, primary: string | undefined): Remedy {
  const repair =
    primary === undefined || primary === node
      ? 'rebuild a damaged index with REINDEX, or restore a damaged table (cfha explain DATA_DAMAGED)'
      : `cfha scan --on ${primary}; if that finds nothing: cfha rejoin ${node} --clone`;
  return act(`${repair}, then cfha scan --on ${node}`);
}

/** Returns a warning for each node whose last daily scan has failed. */
export function findFailedScans({ nodes }: View): readonly Warning[] {
  return nodes.flatMap(({ name: node, attributes }) => {
    const problem = readJobResult(attributes, 'scanrun')?.problem;
    const todo = act(formatAction('SCAN_FAILED', node));
    return problem === undefined
      ? []
      : { code: 'SCAN_FAILED', node, says: `the last scan of ${node} has failed: ${cleanLine(problem)}`, todo };
  });
}

/**
 * `isOfPair`: every job runs on the primary, whichever host has run it last. `fileArgument`: what follows an advised
 * command on the administrator's host.
 */
export type JobRecords = {
  readonly nodes: readonly NodeAttributes[];
  readonly isOfPair?: boolean;
  readonly fileArgument?: string;
};

const backupJobs = [
  { job: 'backup', code: 'BACKUP_OLD', noun: 'backup', maxAge: maxJobAgeSeconds.backup, command: 'cfha backup take' },
  {
    job: 'check',
    code: 'BACKUP_DAMAGED',
    noun: 'check of the backups',
    maxAge: Infinity,
    command: 'cfha backup check',
  },
  {
    job: 'proof',
    code: 'RESTORE_UNPROVEN',
    noun: 'restore proof',
    maxAge: maxJobAgeSeconds.proof,
    command: 'cfha backup prove',
  },
] as const;

/**
 * Returns true if the systemd timer that runs the backup jobs was started more than `maxAge` seconds ago. A backup job
 * that has never reported a result then counts as overdue.
 */
const isBackupTimerOlderThan = (nodes: JobRecords['nodes'], maxAge: number, now: Date): boolean =>
  now.getTime() / 1000 - (findBackupTimerInstallTime(nodes) ?? Infinity) > maxAge;

/** Until the first backup nothing can be restored, however new the region is. */
function findMissingFirstBackup(nodes: JobRecords['nodes'], job: string, fileArgument: string): Warning | [] {
  return job === 'backup' && findBackupTimerInstallTime(nodes) !== undefined
    ? {
        code: 'BACKUP_OLD',
        says: 'no backup has finished yet, so nothing can be restored',
        todo: act(`cfha backup take${fileArgument}`),
      }
    : [];
}

/**
 * The node of the last backup may be a standby by now, which not every tool can copy. Without --on, the command goes to
 * the primary.
 */
const formatNodeOption = (job: string, node: string): string => (job === 'backup' ? '' : ` --on ${node}`);

/** Returns a warning for each backup job (backup, checksum check, trial restore) that has failed or is overdue. */
export function findBackupWarnings(
  { nodes, isOfPair = false, fileArgument = '' }: JobRecords,
  now: Date,
): readonly Warning[] {
  return backupJobs.flatMap(({ job, code, noun, maxAge, command }): Warning | [] => {
    const result = findNewestJobResult(nodes, job, now.getTime());
    if (result === undefined)
      return isBackupTimerOlderThan(nodes, maxAge, now)
        ? {
            code,
            says: `no ${noun} has finished yet`,
            todo: act(`journalctl -u cfha-backup on each node, then ${command}${fileArgument}`),
          }
        : findMissingFirstBackup(nodes, job, fileArgument);
    const { node, problem, succeededAt } = result;
    const todo = act(
      `journalctl -u cfha-backup on ${node}, then ${command}${fileArgument}${isOfPair ? '' : formatNodeOption(job, node)}`,
    );
    if (problem !== undefined) return { code, node, says: `the last ${noun} has failed: ${cleanLine(problem)}`, todo };
    const age = succeededAt === 0 ? 'has a time in the future' : `is too old (${formatLocalTime(succeededAt * 1000)})`;
    return now.getTime() / 1000 - succeededAt > maxAge ? { code, node, says: `the last ${noun} ${age}`, todo } : [];
  });
}

/**
 * Returns an entry for each backup job that has run or is overdue. The entry has the time of the last success in
 * seconds since 1970, and whether the last run failed.
 */
export function listBackupResults({ nodes }: JobRecords, now: Date) {
  return backupJobs.flatMap(({ job, maxAge }) => {
    const result = findNewestJobResult(nodes, job, now.getTime());
    if (result === undefined && !isBackupTimerOlderThan(nodes, maxAge, now)) return [];
    return { job, succeeded_at: result?.succeededAt ?? 0, failed: result?.problem !== undefined };
  });
}

/** Returns the line `Backups:` of the status; an empty list in a region without backups. */
export function describeBackups({ nodes }: JobRecords): readonly string[] {
  const [backup, proof] = (['backup', 'proof'] as const).map((job) => findNewestJobResult(nodes, job)?.succeededAt);
  const describe = (seconds: number | undefined, done: string): string | undefined =>
    seconds === undefined || seconds === 0 ? undefined : `last ${done} ${formatLocalTime(seconds * 1000)}`;
  if ((backup ?? findBackupTimerInstallTime(nodes)) === undefined) return [];
  return [`${describe(backup, 'taken') ?? 'none taken yet'}; ${describe(proof, 'proved') ?? 'no restore proved yet'}`];
}
