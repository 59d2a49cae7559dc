// Implements `cfha backup restore-table`: restores a temporary server, and copies one table from there into the live database.
import type { PlannedSteps } from '../../lib/command/plan.ts';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import type { Job } from '../../lib/jobs/job.ts';
import { queryServer, queryServerStatus } from '../../lib/jobs/server.ts';
import { findPrimaryNode } from '../../lib/pacemaker/cib/region-view.ts';
import { readText } from '../../lib/postgres/client/row.ts';
import { formatLsn } from '../../lib/postgres/wal/lsn.ts';
import { formatSize } from '../../lib/units/size.ts';
import { planMarker } from '../markers.ts';
import { locateRestoredData } from '../recovery/plan.ts';
import { recover } from '../recovery/recovery.ts';
import { chooseBackup, planRecovery } from '../restore-plan.ts';
import { buildScratchPath, getBackupSettings } from '../store.ts';
import { withWorkDirectory } from '../work-directory.ts';
import { copyTable, type CopiedTable } from './copy/copy.ts';
import { findSourceTable } from './copy/source.ts';
import { resolveNames, type TableNames } from './names.ts';
import { listPoints, type Point, type TableRequest } from './points.ts';
import { withCopySession } from './sessions.ts';

export async function planTableRestore(job: Job, request: TableRequest): Promise<PlannedSteps> {
  await expectPrimary(job);
  const names = await resolveNames(job, request);
  const { value: point } = await listPoints(job, request, names).next();
  const { backup } = await chooseBackup(job, point.request);
  const plan = [
    ...(await planMarker(job)),
    `restore the backup ${backup.id} (${formatSize(backup.bytes)}) into ${locateWork(job)}, up to ${point.says}`,
    `copy ${names.original.sql} into the new table ${names.restored.sql} of the database ${names.database}, in one transaction`,
    'compare the rows, commit, and remove the restored backup',
  ];
  return { plan };
}

export async function restoreTable(job: Job, request: TableRequest): Promise<0> {
  await expectPrimary(job);
  const names = await resolveNames(job, request);
  const points = listPoints(job, request, names);
  for (let isDone = false; !isDone;) isDone = await restoreFromPoint(job, names, (await points.next()).value);
  return 0;
}

const locateWork = (job: Job): string => buildScratchPath(job, 'cfha-temporary');

async function expectPrimary(job: Job): Promise<void> {
  getBackupSettings(job);
  const { settings, cluster } = job;
  const isPromoted = cluster === undefined || findPrimaryNode(cluster.view) === cluster.node;
  if (!isPromoted || (await queryServerStatus(settings.data))?.inRecovery !== false)
    throw new OperationalError('this node does not run the primary. Run the command there: see cfha status');
}

/** Returns false if the data at that point lack the wanted table. */
function restoreFromPoint(job: Job, names: TableNames, point: Point): Promise<boolean> {
  job.progress(`restoring up to ${point.says}`);
  return withWorkDirectory(locateWork(job), async (work) => {
    const plan = { ...(await planRecovery(job, point.request)), work, purpose: 'temporary' } as const;
    return recover(job, plan, {
      whileRunning: async ({ lsn, loggedLosses }) => {
        if (loggedLosses.length > 0)
          throw new OperationalError(`the restore is incomplete: ${loggedLosses.join('; ')}`);
        const copied = await copyFromServer(job, locateRestoredData(plan), { names, point });
        if (copied === undefined) return false;
        job.print(formatResult(copied, { names, point }), {
          database: names.database,
          table: names.original.sql,
          restored_as: names.restored.sql,
          dropped_at: point.droppedAt ?? null,
          backup: plan.backup.id,
          lsn: formatLsn(lsn),
          ...copied,
        });
        return true;
      },
      afterwards: (isDone) => Promise.resolve(isDone),
    });
  });
}

type Wanted = { readonly names: TableNames; readonly point: Point };

/** The database may have been renamed since, or dropped and created again. */
const formerDatabaseSql = 'select datname from pg_database where oid = $1 or datname = $2 order by oid = $1 desc';

async function copyFromServer(job: Job, data: string, { names, point }: Wanted): Promise<CopiedTable | undefined> {
  const [former] = await queryServer(data, formerDatabaseSql, [names.keys.databaseOid, names.database]);
  if (former === undefined) return undefined;
  return withCopySession(job, { data, database: readText(former, 'datname') }, async (source) => {
    const table = await findSourceTable(source, names.original);
    if (table === undefined) return undefined;
    return withCopySession(job, { data: job.settings.data, database: names.database }, async (live) => {
      const stillExists = (await live.query('select from pg_class where oid = $1', [table.oid])).length > 0;
      return stillExists && point.droppedAt !== undefined ? undefined : copyTable({ job, source, live }, table, names);
    });
  });
}

function formatResult({ rows, omitted, warnings }: CopiedTable, { names, point }: Wanted): string {
  const when = point.droppedAt === undefined ? `at ${point.says}` : `when it was dropped at ${point.droppedAt}`;
  return [
    `${names.restored.sql} in the database ${names.database} has the ${rows === 1 ? 'row' : `${rows} rows`} that ${names.original.sql} had ${when}.`,
    'The number of rows and their checksum equal those of the original.',
    ...(omitted.length === 0 ? [] : ['Not restored:', ...omitted.map((what) => `- ${what}`)]),
    ...warnings,
  ].join('\n');
}
