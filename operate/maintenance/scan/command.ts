// cfha scan: finds damaged data on a standby, before a failover makes that standby's data the only copy.
import { cleanLine } from '../../../lib/host/foreign-text.ts';
import { OperationalError } from '../../../lib/host/processes/exec.ts';
import { getOwnPid } from '../../../lib/host/processes/processes.ts';
import { describeError, type Job } from '../../../lib/jobs/job.ts';
import { isOrdinary, listDatabaseStates } from '../../../lib/jobs/lost-files/databases.ts';
import { surveyFiles } from '../../../lib/jobs/lost-files/live-server.ts';
import { lowerPriority } from '../../../lib/jobs/programs.ts';
import { queryServerStatus } from '../../../lib/jobs/server.ts';
import { scanSchema } from '../../../lib/jobs/settings.ts';
import { findNewestJobResult, readJobResult } from '../../../meta/job-results.ts';
import { scanIndexes } from './indexes.ts';
import { scanPageHeaders } from './page-headers.ts';
import { scanPages, type ScanResult } from './pages.ts';
import { scanWal } from './wal.ts';

/**
 * Scans the WAL, pages and indexes of the local server for damage. Returns exit code 3 if data are damaged, otherwise 0.
 * `isScheduled`: true if a systemd timer started the scan, which then runs only on a standby.
 */
export async function scanServer(job: Job, isScheduled: boolean): Promise<0 | 3> {
  const status = isScheduled ? await queryServerStatus(job.settings.data) : { inRecovery: true };
  // A primary gets no daily scan, so the failure from its time as a standby would stay for ever.
  if (status?.inRecovery === false) clearFailure(job);
  if (status?.inRecovery !== true) return 0;
  await lowerPriority(job, getOwnPid());
  return scanAndReport(job, isScheduled);
}

function clearFailure({ cluster, publish }: Job): void {
  if (readJobResult(cluster?.node.attributes ?? {}, 'scanrun')?.problem !== undefined) publish('scanrun', undefined);
}

/**
 * Runs the scans, and prints and publishes the result. A scheduled scan has no terminal, so its failure is published
 * too.
 */
export async function scanAndReport(job: Job, isScheduled: boolean): Promise<0 | 3> {
  const { damage, skipped, isIncomplete } = await runScans(job, isScheduled).catch((error: unknown) => {
    if (isScheduled && !job.signal.aborted) job.publish('scanrun', describeError(error));
    throw error;
  });
  clearFailure(job);
  if (damage.length === 0 && isIncomplete !== true) job.publish('scan', undefined);
  const [code, verdict] =
    damage.length === 0
      ? ([0, 'The scan has found no damage.'] as const)
      : ([3, 'To do: cfha explain DATA_DAMAGED'] as const);
  job.print(
    [...damage.map((one) => `[DATA_DAMAGED] ${one}`), ...skipped.map((one) => `Not tested: ${one}`), verdict]
      .map((line) => cleanLine(line))
      .join('\n'),
    { damage, skipped },
  );
  return code;
}

/**
 * Runs all scans, and publishes damage as soon as it is found, because the remaining scans can take hours. A scan that
 * fails does not stop the others. Throws if one has failed and none has found damage: "no damage" would overwrite an
 * earlier report in `cfha status`.
 */
async function runScans(job: Job, isScheduled: boolean): Promise<ScanResult> {
  const { data, scan = scanSchema.parse({}) } = job.settings;
  const results: ScanResult[] = [];
  const listDamage = (): string[] => [...new Set(results.flatMap(({ damage }) => damage))];
  const run = async (object: string, step: () => Promise<ScanResult>): Promise<void> => {
    if (job.signal.aborted) return;
    job.progress(`reading ${object}`);
    const result = await step().catch((error: unknown): ScanResult => ({
      damage: [],
      skipped: [],
      failures: [describeError(error)],
    }));
    results.push({ ...result, failures: (result.failures ?? []).map((failure) => `${object}: ${failure}`) });
    if (result.damage.length > 0) job.publish('scan', listDamage().join('; '));
  };
  // The WAL scan covers the WAL since the last checkpoint or restartpoint. That scan runs first, because the scan of
  // the pages causes a new checkpoint, which would leave almost no WAL to read.
  await run('the WAL', () => scanWal(job));
  await run('the sizes of all files', () => scanFiles(job));
  await run('all pages', () => scanPages(job, scan.rate_mb));
  await run('the headers of all pages', () => scanPageHeaders(job, scan.rate_mb));
  const databases = await listDatabaseStates(data).catch((error: unknown) => {
    results.push({ damage: [], skipped: [], failures: [`the indexes: ${describeError(error)}`] });
    return [];
  });
  const findCrash = (): string | undefined =>
    (isScheduled ? readEarlierCrash(job) : undefined) ?? results.find(({ crashedAt }) => crashedAt)?.crashedAt;
  for (const database of databases.filter(isOrdinary))
    if (findCrash() === undefined)
      await run(`the indexes of ${cleanLine(database.name)}`, () => scanIndexes(job, database));
  results.push(recordCrash(job, findCrash(), results));
  const damage = listDamage();
  const failures = results.flatMap((result) => result.failures ?? []);
  if (damage.length === 0) job.signal.throwIfAborted();
  if (damage.length === 0 && failures.length > 0) throw new OperationalError(`could not read ${failures.join('; ')}`);
  return {
    damage,
    skipped: [...results.flatMap(({ skipped }) => skipped), ...failures],
    isIncomplete: results.some(({ isIncomplete }) => isIncomplete),
  };
}

/** Any node's last word counts, because each standby has the same indexes. */
const readEarlierCrash = ({ cluster }: Job): string | undefined =>
  findNewestJobResult(cluster?.view.nodes ?? [], 'scancrash')?.problem;

/** After a crash, no scheduled scan tests an index until a scan by hand has run without a failure. */
function recordCrash(job: Job, index: string | undefined, results: readonly ScanResult[]): ScanResult {
  const isProved = !job.signal.aborted && results.every(({ failures = [] }) => failures.length === 0);
  if (index !== readEarlierCrash(job) && (index !== undefined || isProved)) job.publish('scancrash', index);
  const failure = `the indexes: the server has crashed during the test of ${index ?? ''}. Rebuild or drop that index first`;
  return { damage: [], skipped: [], failures: index === undefined ? [] : [failure] };
}

async function scanFiles(job: Job): Promise<ScanResult> {
  const { losses, barred, failures } = await surveyFiles(job);
  return { damage: losses, skipped: barred.map((one) => `the files of ${one}`), failures };
}
