// Checks with pg_waldump that the WAL needed for crash recovery is readable.
import { readText } from '../../../lib/host/files/disk.ts';
import type { Job } from '../../../lib/jobs/job.ts';
import { locateProgram, formatLastOutputLines, tryProgram } from '../../../lib/jobs/programs.ts';
import { queryServer } from '../../../lib/jobs/server.ts';
import { readCount, readLsn, requireRow } from '../../../lib/postgres/client/row.ts';
import { readServerStatus, serverStatusSql } from '../../../lib/postgres/server/queries.ts';
import { findFailedSegment, listSegmentRuns, verifySegmentRunArgv } from '../../../lib/postgres/wal/segment-runs.ts';
import { buildHistoryFileName, parseFollowedHistory } from '../../../lib/postgres/wal/timeline-history.ts';
import type { ScanResult } from './pages.ts';

const recoveryWalRangeSql = `select redo_lsn::text as start, bytes_per_wal_segment as segment,
 case when pg_is_in_recovery() then pg_last_wal_replay_lsn() else pg_current_wal_flush_lsn() end::text as end from pg_control_checkpoint(), pg_control_init()`;

/**
 * Returns the damage in the WAL since the last checkpoint. A new checkpoint may remove a segment while it is read, so
 * damage counts only if a second scan also finds damage.
 */
export async function scanWal(job: Job): Promise<ScanResult> {
  return { damage: (await findWalDamage(job)).length === 0 ? [] : await findWalDamage(job), skipped: [] };
}

async function findWalDamage(job: Job): Promise<readonly string[]> {
  const { data } = job.settings;
  const range = requireRow((await queryServer(data, recoveryWalRangeSql))[0]);
  const { timeline, systemIdentifier: systemId } = readServerStatus((await queryServer(data, serverStatusSql))[0]);
  const directory = `${data}/pg_wal`;
  const segmentBytes = readCount(range, 'segment');
  const end = readLsn(range, 'end');
  const ancestors = parseFollowedHistory(readText(`${directory}/${buildHistoryFileName(timeline)}`) ?? '');
  const runs = listSegmentRuns({ systemId, timeline, ancestors, end }, readLsn(range, 'start'), segmentBytes);
  // A standby may already receive WAL of a new timeline while it still replays the old timeline. The scan skips the new
  // timeline.
  for (const run of runs.filter(({ to }) => to <= end)) {
    const result = await tryProgram(job, verifySegmentRunArgv(locateProgram(job, 'pg_waldump'), directory, run));
    if (result.code !== 0)
      return [
        `pg_wal/${findFailedSegment(result.stderr, run, segmentBytes)} is damaged: ${formatLastOutputLines(result)}`,
      ];
  }
  return [];
}
