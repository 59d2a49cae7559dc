// cfha scan: finds damaged data on a standby, before a failover makes that standby's data the only copy.
import { cleanLine } from '../../lib/host/foreign-text.ts';
import { getOwnPid } from '../../lib/host/processes/processes.ts';
import { describeError, type Job } from '../../lib/jobs/job.ts';
import { lowerPriority } from '../../lib/jobs/programs.ts';
import { listDatabases, queryServerStatus } from '../../lib/jobs/server.ts';
import { scanSchema } from '../../lib/jobs/settings.ts';
import { scanIndexes } from './indexes.ts';
import { scanPageHeaders } from './page-headers.ts';
import { scanPages, type ScanResult } from './pages.ts';
import { scanWal } from './wal.ts';

/**
 * Scans the WAL, pages and indexes of the local server for damage. Returns exit code 3 if data are damaged, otherwise 0. `isScheduled`:
 * true if a systemd timer started the scan, which then runs only on a standby.
 */
export async function scanServer(job: Job, isScheduled: boolean): Promise<0 | 3> {
  if (isScheduled && (await queryServerStatus(job.settings.data))?.inRecovery !== true) return 0;
  await lowerPriority(job, getOwnPid());
  const { damage, skipped, isIncomplete } = await runScans(job);
  if (damage.length > 0) job.publish('scan', damage.join('; '));
  else if (isIncomplete !== true) job.publish('scan', undefined);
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
 * Runs all scans. Throws if a scan fails before any damage is found. Returning "no damage" instead would overwrite an earlier scan's
 * report of damage in `cfha status`.
 */
async function runScans(job: Job): Promise<ScanResult> {
  const { data, scan = scanSchema.parse({}) } = job.settings;
  // The WAL scan covers the WAL since the last checkpoint or restartpoint. That scan runs first, because the scan of the pages causes a new
  // checkpoint, which would leave almost no WAL to read.
  const steps = [
    ['the WAL', () => scanWal(job)] as const,
    ['all pages', () => scanPages(job, scan.rate_mb)] as const,
    ['the headers of all pages', () => scanPageHeaders(job, scan.rate_mb)] as const,
    ...(await listDatabases(data)).map(
      (database) => [`the indexes of ${cleanLine(database)}`, () => scanIndexes(job, database)] as const,
    ),
  ];
  const all = { damage: [] as string[], skipped: [] as string[], isIncomplete: false };
  for (const [object, run] of steps) {
    job.progress(`reading ${object}`);
    const {
      damage,
      skipped,
      isIncomplete = false,
    } = await run().catch((error: unknown): ScanResult => {
      if (all.damage.length === 0) throw error;
      return { damage: [], skipped: [`${object}: ${describeError(error)}`] };
    });
    all.isIncomplete ||= isIncomplete;
    all.damage.push(...damage.filter((one) => !all.damage.includes(one)));
    all.skipped.push(...skipped);
  }
  return all;
}
