// Keeps a restore on PostgreSQL 17 or 18 from losing a transaction that was prepared during the backup.
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { deleteFile, listDirectory, readText } from '../../lib/host/files/disk.ts';
import { getOwnIdentity } from '../../lib/host/identity.ts';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import type { Job } from '../../lib/jobs/job.ts';
import { locateProgram, tryProgram } from '../../lib/jobs/programs.ts';
import { parseLabel, removeFuturePreparedFiles } from '../../lib/postgres/recovery/prepared-files.ts';
import { nameSegmentAt } from '../rules/coverage.ts';
import { locateRestoredData, type RecoveryPlan } from './plan.ts';

/** The backup's checkpoint may be only in the archive, and its record may end in the next segment. */
export async function tidyPreparedFiles(job: Job, plan: RecoveryPlan, segmentBytes: number): Promise<void> {
  const data = locateRestoredData(plan);
  const { tool, lineage } = plan.store;
  if (listDirectory(join(data, 'pg_twophase')).length === 0) return;
  const { checkpoint } = parseLabel(readText(join(data, 'backup_label')) ?? '');
  const locate = (name: string): string => join(data, 'pg_wal', name);
  const missing = [checkpoint, checkpoint + BigInt(segmentBytes)]
    .map((at) => nameSegmentAt(lineage, at, segmentBytes))
    .filter((name) => !existsSync(locate(name)));
  for (const name of missing) await tool.fetchWal(name, locate(name), lineage);
  const problem = await removeFuturePreparedFiles({
    data,
    pgctl: locateProgram(job, 'pg_ctl'),
    user: { ...getOwnIdentity(), name: 'postgres', home: job.home },
    exec: ({ argv }) => tryProgram(job, argv),
  });
  for (const name of missing) deleteFile(locate(name));
  if (problem !== undefined) throw new OperationalError(`the prepared transactions cannot be checked: ${problem}`);
}
