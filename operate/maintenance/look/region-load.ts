// Measures the region's load by querying the primary. From these values, ../rules/governor.ts decides whether a VACUUM
// or REINDEX is allowed to run.
import { monotonicMs, timeOfDayMs } from '../../../lib/host/clock.ts';
import type { JobHost } from '../../../lib/jobs/job.ts';
import { queryServer } from '../../../lib/jobs/server.ts';
import { readStatusRecord } from '../../../lib/pacemaker/status-record.ts';
import { listRecordedProblems, readSiteRecord, selectSite } from '../../../lib/pair/site-record.ts';
import { readBoolean, readCount, readOptionalNumber, requireRow } from '../../../lib/postgres/client/row.ts';
import type { Session } from '../../../lib/postgres/client/session.ts';
import type { RegionLoad } from '../rules/governor.ts';

const isBlockingClientSql = `exists (select from pg_stat_activity where case when wait_event = 'relation' and backend_type = 'client backend' then $1 = any (pg_blocking_pids(pid)) end)`;

// The query counts only standbys. The WHERE clause excludes pg_receivewal, which reports no replay LSN, and logical
// subscribers, which are connected to a database. $2 has the names of delayed readers, whose lag is intended.
const regionLoadSql = `select count(*) filter (where r.state = 'streaming')::int as standbys,
 greatest(max(pg_current_wal_lsn() - replay_lsn), 0)::float8 as lag,
 (select count(*) from pg_ls_archive_statusdir() where name like '%.ready')::int as archive,
 (select min(safe_wal_size) from pg_replication_slots)::float8 as safe,
 ${isBlockingClientSql} as blocks
 from pg_stat_replication r join pg_stat_activity a using (pid) where replay_lsn is not null and datid is null
 and r.application_name <> all (string_to_array($2, ' '))`;

/**
 * The test commit whose duration is measured. The statement writes WAL, so its commit waits for the disk and for
 * synchronous standbys, like a client's commit.
 */
const testCommitSql = "select pg_logical_emit_message(true, 'cfha maintenance', '')";

/** Returns a function that measures the load. `pid`: the backend of the running task; 0 if no task runs. */
export function createLoadMeter(
  { query }: Session,
  { settings, site }: JobHost,
  delayed: readonly string[] = [],
): (pid: number) => Promise<RegionLoad> {
  let commitsMs: readonly number[] = [];
  return async (pid) => {
    const row = requireRow((await query(regionLoadSql, [pid, delayed.join(' ').toLowerCase()]))[0]);
    const failoverProblem =
      readCount(row, 'standbys') < settings.standbys
        ? 'a standby is not streaming'
        : findRegionProblemCode(site !== undefined);
    if (failoverProblem === undefined) {
      const beganMs = monotonicMs();
      await query(testCommitSql);
      commitsMs = [...commitsMs.slice(-2), monotonicMs() - beganMs];
    }
    return {
      failoverProblem,
      commitsMs,
      time: new Date(timeOfDayMs()).toTimeString().slice(0, 5),
      lagBytes: readCount(row, 'lag'),
      archiveFiles: readCount(row, 'archive'),
      safeBytes: readOptionalNumber(row, 'safe'),
      blocksSession: readBoolean(row, 'blocks'),
    };
  };
}

/** Returns true if a client waits for a table lock that the backend `pid` blocks. */
export async function isBlockingClient(data: string, pid: number): Promise<boolean> {
  return readBoolean(
    requireRow((await queryServer(data, `select ${isBlockingClientSql} as blocks`, [pid]))[0]),
    'blocks',
  );
}

/**
 * Returns the code of the first problem in the status that cfha-status.service has saved. Returns undefined if the
 * region has no problem, or if no status is saved. A saved status exists only if the region file sets `monitoring`.
 */
function findRegionProblemCode(isSite: boolean): string | undefined {
  const record = readStatusRecord(monotonicMs());
  if (record === undefined || isSite) return findPairProblemCode();
  return 'problem' in record ? 'CLUSTER_SILENT' : record.region.problems[0]?.code;
}

function findPairProblemCode(): string | undefined {
  const record = readSiteRecord(monotonicMs());
  return selectSite(record)?.isFailoverReady === true ? undefined : listRecordedProblems(record, '')[0]?.code;
}
