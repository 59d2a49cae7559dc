// Finds out how far a restore can get. Compares the names of the archived segments with what the server takes for
// archived.
import { timeOfDayMs } from '../lib/host/clock.ts';
import { describeError, type Job } from '../lib/jobs/job.ts';
import { queryServer, queryServerStatus } from '../lib/jobs/server.ts';
import { readText, requireRow } from '../lib/postgres/client/row.ts';
import type { Backup } from './wal/archive-contents/backups.ts';
import { findNewestMarker } from './markers.ts';
import { describeLostEnd, type ArchiveClaims } from './rules/archive-end.ts';
import { listFailoverGap, listMissingSegments } from './rules/coverage.ts';
import { listUsableBackups } from './rules/target.ts';
import { openBackupStore, type BackupStore } from './store.ts';
import { findPrimaryTimeline } from './timelines.ts';
import { surveyWal } from './wal-survey.ts';

export type Reach = {
  readonly store: BackupStore;
  /** The first missing segment after each backup that has one before the archive's end. */
  readonly gaps: ReadonlyMap<Backup, string>;
  /** Why no restore can reach the latest commits that should be archived; undefined if nothing shows that. */
  readonly lostEnd: string | undefined;
  readonly server: ServerAnswer;
};

/** Only a server knows where the archive must end. Both keys are missing if no server runs on this node. */
type ServerAnswer = { readonly claims?: ArchiveClaims; readonly error?: string };

export async function surveyReach(job: Job): Promise<Reach> {
  // The claims come first, so that a segment which is archived meanwhile cannot seem to be missing.
  const server = await queryClaims(job);
  const store = await openBackupStore(job);
  const { tool, lineage } = store;
  const usable = listUsableBackups(store);
  const newest = usable.at(-1);
  if (newest === undefined) return { store, server, gaps: new Map(), lostEnd: undefined };
  try {
    const wal = await surveyWal(tool);
    const gaps = usable.flatMap((backup) =>
      (wal ? listMissingSegments(wal, backup, lineage) : []).slice(0, 1).map((name) => [backup, name] as const),
    );
    return {
      store,
      server,
      gaps: new Map(gaps),
      lostEnd: describeLostEnd(wal, { newest, lineage, claims: server.claims, nowMs: timeOfDayMs() }),
    };
  } catch (error) {
    job.signal.throwIfAborted();
    return { store, server, gaps: new Map(), lostEnd: describeError(error) };
  }
}

/** Returns true if a failover has left no backup from which the archived WAL leads to the primary's timeline. */
export async function isCutOffByFailover(job: Job): Promise<boolean> {
  if (((await findPrimaryTimeline(job)) ?? 1) === 1) return false;
  const store = await openBackupStore(job);
  const newest = listUsableBackups(store).at(-1);
  if (newest === undefined) return true;
  if (newest.timeline === store.lineage.timeline) return false;
  const wal = await surveyWal(store.tool);
  return wal === undefined || listFailoverGap(wal, newest, store.lineage).length > 0;
}

const lastArchivedSql = `select case when pg_is_in_recovery() then '' else coalesce(last_archived_wal, '') end as name from pg_stat_archiver`;

async function queryClaims({ settings: { data }, progress }: Job): Promise<ServerAnswer> {
  try {
    if ((await queryServerStatus(data)) === undefined) return {};
    const lastArchived = readText(requireRow((await queryServer(data, lastArchivedSql))[0]), 'name');
    return { claims: { lastArchived, marker: await findNewestMarker(data) } };
  } catch (error) {
    progress(
      `the archive’s end is not compared with this node’s server, which does not answer: ${describeError(error)}`,
    );
    return { error: describeError(error) };
  }
}
