// Implements `cfha backup take`, `list`, `check`, `prove` and `run`. Each command returns its exit code, and throws if
// it cannot do its work.
import { setTimeout as sleep } from 'node:timers/promises';
import type { PlannedSteps } from '../lib/command/plan.ts';
import type { Preview } from '../lib/command/unattended.ts';
import { timeOfDayMs } from '../lib/host/clock.ts';
import { OperationalError } from '../lib/host/processes/exec.ts';
import { describeError, mayBePrimary, type Job } from '../lib/jobs/job.ts';
import { queryServerStatus } from '../lib/jobs/server.ts';
import { readSiteResults, runsServingPrimary } from '../lib/jobs/site-results.ts';
import { findPrimaryNode } from '../lib/pacemaker/cib/region-view.ts';
import type { ServerStatus } from '../lib/postgres/server/queries.ts';
import { findNewestJobResult, type JobName, type NodeAttributes } from '../meta/job-results.ts';
import { buildBackupJson, formatBackup, formatEndTime } from './backup-text.ts';
import { checkStore } from './check.ts';
import { planRepair, repairStore } from './integrity/repair.ts';
import { planMarker, writeMarker } from './markers.ts';
import { describeTrialRestore, planTrialRestore, runTrialRestore } from './proof.ts';
import { isCutOffByFailover, surveyReach } from './reach.ts';
import { findDueWork, type DueWork, type ScheduleFacts } from './rules/schedule.ts';
import { isInTimelineHistory } from './rules/target.ts';
import { getBackupSettings, getBackupTool } from './store.ts';
import { addBackup, describeBackup, type BackupRequest } from './take.ts';
import { listUndelayedStandbys } from '../lib/pacemaker/standbys.ts';

/**
 * Runs `work`. If `work` throws, stores the error as the job's result, and throws it again. An interruption is not
 * stored.
 */
async function runAndPublishFailure<T>(job: Job, name: JobName, work: () => Promise<T>): Promise<T> {
  try {
    return await work();
  } catch (error) {
    if (!job.signal.aborted) job.publish(name, describeError(error));
    throw error;
  }
}

export async function planBackup(job: Job, request: BackupRequest): Promise<PlannedSteps> {
  await expectBackupNode(job);
  const { plan, warnings } = await describeBackup(job, request);
  return { plan: [...(await planRepair(job)), ...plan, ...(await planMarker(job))], warnings };
}

/** Takes a base backup of this node's server. */
export async function takeBackup(job: Job, request: BackupRequest): Promise<0> {
  await expectBackupNode(job);
  await repairStore(job);
  await runAndPublishFailure(job, 'backup', () => addBackup(job, request));
  job.publish('backup', undefined);
  await writeMarker(job).catch((error: unknown) =>
    job.progress(`could not write the marker row for the next trial restore: ${describeError(error)}`),
  );
  await repairStore(job); // a new store has only now shown that it is this server's
  return 0;
}

/** Throws unless the tool can take a backup on this node. A call on the wrong node is not stored as a failed backup. */
async function expectBackupNode(job: Job): Promise<void> {
  const { inRecovery } = await expectBackupSource(job);
  if (!inRecovery || (await runAndPublishFailure(job, 'backup', () => getBackupTool(job).worksOnStandby()))) return;
  const primary = job.cluster && findPrimaryNode(job.cluster.view)?.name;
  throw new OperationalError(
    `this node runs a standby, and the backup tool copies only the primary. Run the command on ${primary ?? 'the primary'}, or let cfha find that node: cfha backup take REGION.yaml`,
  );
}

/**
 * Throws unless this node runs the primary or a streaming standby. A backup of a disconnected standby, or of a primary
 * that the cluster has not promoted, has old data. Such a backup would still count as the newest one, so older backups
 * with better data could expire.
 */
async function expectBackupSource(job: Job): Promise<ServerStatus> {
  getBackupSettings(job);
  const server = await queryServerStatus(job.settings.data);
  if (server === undefined || !(server.inRecovery ? server.walReceiver : mayBePrimary(job)))
    throw new OperationalError(
      `this node is neither the primary${job.site ? ' that accepts clients' : ''} nor a streaming standby. Run the command on another node`,
    );
  return server;
}

export async function listBackups(job: Job): Promise<0> {
  const { store, gaps, lostEnd } = await surveyReach(job);
  const { backups, lineage } = store;
  const first = backups.find((backup) => isInTimelineHistory(backup, lineage) && !gaps.has(backup));
  const lines = backups.map(
    (backup) =>
      `${formatBackup(backup, lineage)}${gaps.has(backup) ? ` (only up to the missing ${gaps.get(backup) ?? ''})` : ''}`,
  );
  const summary =
    first === undefined
      ? `No backup can be restored to ${gaps.size > 0 ? 'the end of ' : ''}the current timeline. Take one: cfha backup take`
      : `A restore on timeline ${lineage.timeline} can reach times from ${formatEndTime(first)} on. To test the files: cfha backup check`;
  job.print(
    [
      ...lines,
      lostEnd === undefined ? summary : `No restore can reach the latest commits: ${lostEnd}. See cfha backup check`,
    ].join('\n'),
    {
      timeline: lineage.timeline,
      backups: backups.map((backup) => ({
        ...buildBackupJson(backup, lineage),
        missing_wal: gaps.get(backup) ?? null,
      })),
      problem: lostEnd ?? null,
    },
  );
  return 0;
}

/**
 * Returns exit code 3 if a backup or its WAL is damaged or missing, or if the newest backup is too old. `mayRotate`: of
 * a large store, read only the day's part.
 */
export async function checkBackups(job: Job, mayRotate = false): Promise<0 | 3> {
  getBackupSettings(job);
  const { damage, findings, isEndChecked, text } = await runAndPublishFailure(job, 'check', () =>
    checkStore(job, mayRotate),
  );
  // Without a server, the check cannot withdraw another node's report that the archive ends too early.
  if (isEndChecked || damage.length > 0) job.publish('check', damage[0]?.says);
  job.print(text, { findings, end_checked: isEndChecked });
  return findings.length === 0 ? 0 : 3;
}

const noTrialMessage =
  'a trial restore needs a backup, and a test row (marker) that was archived after it. On the primary: cfha backup take';

export async function planProof(job: Job): Promise<PlannedSteps> {
  await expectBackupSource(job);
  const plan = await describeTrialRestore(job);
  if (plan.length === 0) throw new OperationalError(noTrialMessage);
  return { plan: [...(await planRepair(job)), ...plan] };
}

/**
 * Runs a restore proof: a trial restore that must contain the newest marker row (markers.ts). The trial needs a backup,
 * and a marker row that was archived after that backup. If either is missing, the function throws; in a run of
 * cfha-backup.timer (`isScheduled`), it returns 0 instead.
 */
export async function proveBackup(job: Job, isScheduled = false): Promise<0> {
  await expectBackupSource(job);
  const plan = await runAndPublishFailure(job, 'proof', async () => {
    await writeMarker(job);
    await repairStore(job);
    return planTrialRestore(job);
  });
  if (plan === undefined && isScheduled) return 0;
  if (plan === undefined) throw new OperationalError(noTrialMessage);
  await runAndPublishFailure(job, 'proof', () => runTrialRestore(job, plan));
  job.publish('proof', undefined);
  return 0;
}

/** `nodes`: the results of the jobs. */
type Roles = Pick<ScheduleFacts, 'node' | 'primary' | 'standbys'> & { readonly nodes: readonly NodeAttributes[] };

async function readRoles({ cluster, site, settings }: Job): Promise<Roles> {
  // Only the primary of a pair is sure to have the newest WAL in its archive, so it also does the work of a region's
  // standby.
  if (site !== undefined)
    return { node: site.name, primary: site.name, standbys: [site.name], nodes: await readSiteResults(settings.data) };
  if (cluster === undefined)
    throw new OperationalError('the cluster does not answer, so the role of this node is unknown. See cfha status');
  const { view, node } = cluster;
  const standbys = listUndelayedStandbys(view).map(({ name }) => name);
  return { node: node.name, primary: findPrimaryNode(view)?.name, standbys, nodes: view.nodes };
}

async function readDueWork(job: Job, isCutOff = false): Promise<DueWork & { readonly mayRotate: boolean }> {
  const { nodes, ...roles } = await readRoles(job);
  const findResult = (name: JobName) => findNewestJobResult(nodes, name, timeOfDayMs());
  const results = { backup: findResult('backup'), proof: findResult('proof') };
  const due = findDueWork({ ...roles, ...results, isCutOff, nowMs: timeOfDayMs() }, getBackupSettings(job));
  // A check that reads only a part could withdraw the report of a damage in another part.
  return { ...due, mayRotate: findResult('check')?.problem === undefined };
}

const isIdleSite = async ({ site, settings }: Job): Promise<boolean> =>
  site !== undefined && !(await runsServingPrimary(site, settings.data));

const scheduledRequest: BackupRequest = { isFull: false, isScheduled: true };

export async function planDueWork(job: Job): Promise<Preview> {
  if (await isIdleSite(job)) return { nothing: 'the site that accepts clients does all work' };
  const repairs = await planRepair(job);
  const due = await readDueWork(job, repairs.length === 0 && (await isCutOffByFailover(job)));
  const plan = [
    ...(due.marker ? await planMarker(job) : []),
    ...(due.backup ? [...(await planBackup(job, scheduledRequest)).plan, 'check the backups and their WAL'] : repairs),
    ...(due.proof ? await describeTrialRestore(job) : []),
  ];
  return plan.length === 0 ? { nothing: 'no work is due on this node' } : { plan };
}

/**
 * Runs the steps that are due on this node. These are writing a marker row (markers.ts), completing the archive, taking
 * and checking a backup, and a trial restore (proof.ts). If a step fails, the later steps still run.
 */
export async function runDueWork(job: Job): Promise<0> {
  if (await isIdleSite(job)) return 0;
  const due = await readDueWork(job);
  const steps = [
    [due.marker, () => writeMarker(job)],
    [true, () => repairStore(job)],
    [true, () => takeDueBackup(job)],
    [due.proof, () => proveBackup(job, true)],
  ] as const;
  const errors: string[] = [];
  const report = (error: unknown): unknown => errors.push(describeError(error));
  const finished = new AbortController();
  const markers = writeHourlyMarkers(job, AbortSignal.any([job.signal, finished.signal]), report);
  for (const [isDue, step] of steps) if (isDue) await step().catch(report);
  finished.abort();
  await markers;
  if (errors.length > 0) throw new OperationalError(errors.join('; '));
  return 0;
}

/** The store is asked only if its answer can make a backup due on this node. */
async function takeDueBackup(job: Job): Promise<void> {
  const due = await readDueWork(job);
  if (!due.backup) {
    if (!(await readDueWork(job, true)).backup || !(await isCutOffByFailover(job))) return;
    job.progress('a backup is due, because the archived WAL leads from no backup across the last failover');
  }
  await takeBackup(job, scheduledRequest);
  await checkBackups(job, due.mayRotate);
}

/**
 * The timer cannot start the service again while a long backup runs. So that run writes the markers, until `signal` is
 * aborted.
 */
async function writeHourlyMarkers(job: Job, signal: AbortSignal, report: (error: unknown) => unknown): Promise<void> {
  while (!signal.aborted)
    await sleep(3_600_000, undefined, { signal })
      .then(() => writeMarker({ ...job, signal }))
      .catch((error: unknown) => signal.aborted || report(error));
}
