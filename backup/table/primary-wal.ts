// Plans a recovery that takes from the primary's pg_wal what the archive lacks. So a table comes back while archiving
// fails or lags.
import { join } from 'node:path';
import { copyFile, deleteFile, exists, listDirectory } from '../../lib/host/files/disk.ts';
import { getOwnIdentity } from '../../lib/host/identity.ts';
import type { Job } from '../../lib/jobs/job.ts';
import { withSession } from '../../lib/jobs/server.ts';
import { readLsn } from '../../lib/postgres/client/row.ts';
import type { Lsn } from '../../lib/postgres/wal/lsn.ts';
import type { RecoveryPlan } from '../recovery/plan.ts';
import { chooseBackup, planRecovery, type RestoreRequest } from '../restore-plan.ts';
import type { BackupTool } from '../tools/tool.ts';
import { queryRow } from './sessions.ts';

/**
 * Completes the current segment, which also flushes asynchronous commits. Returns an LSN after all earlier commits. An
 * empty transaction commits after that LSN, because a recovery notices its target only at a later commit.
 */
export function completeSegment({ settings: { data } }: Job): Promise<Lsn> {
  return withSession({ data }, async (primary) => {
    const row = await queryRow(primary, 'select pg_current_wal_insert_lsn()::text as lsn, pg_current_xact_id()');
    await primary.query('select pg_switch_wal()');
    return readLsn(row, 'lsn');
  });
}

export async function planRecoveryOnPrimary(
  job: Job,
  request: RestoreRequest,
): Promise<Omit<RecoveryPlan, 'work' | 'purpose'>> {
  const { store, backup } = await chooseBackup(job, request);
  if (store.lineage.timeline !== store.primaryTimeline) return planRecovery(job, request);
  const end = await completeSegment(job);
  return {
    store: { ...store, tool: await addUnarchivedWal(store.tool, join(job.settings.data, 'pg_wal')) },
    backup,
    target: request.target.kind === 'latest' ? { kind: 'lsn', at: end } : request.target,
    marker: undefined,
    settings: request.settings,
  };
}

async function addUnarchivedWal(tool: BackupTool, directory: string): Promise<BackupTool> {
  // Only a complete file has a status.
  const complete = listDirectory(join(directory, 'archive_status')).map((name) => name.replace(/\.(ready|done)$/, ''));
  const archived = new Set(await tool.listWal());
  const unarchived = new Set(complete.filter((name) => !archived.has(name)));
  return {
    ...tool,
    listWal: () => Promise.resolve([...archived, ...unarchived].sort()),
    fetchWal: async (name, path, lineage) =>
      (unarchived.has(name) && copyUnlessRecycled(join(directory, name), path)) || tool.fetchWal(name, path, lineage),
  };
}

/** The server may archive the file meanwhile, but renames the file before it writes other WAL into it. */
function copyUnlessRecycled(file: string, copy: string): boolean {
  try {
    copyFile(file, copy, getOwnIdentity());
  } catch (error) {
    if (exists(file)) throw error;
  }
  if (exists(file)) return true;
  deleteFile(copy);
  return false;
}
