// Restores a backup into a directory and replays WAL up to a target. The restored PostgreSQL server is isolated: it has no network,
// archives nothing, and runs neither subscriptions nor background jobs of extensions. Otherwise other systems would take the restored
// server for the production database.
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { deleteFile, listDirectory } from '../lib/host/files/disk.ts';
import { OperationalError } from '../lib/host/processes/exec.ts';
import { formatCommandLine } from '../lib/host/processes/shell.ts';
import { runTiedToProcess } from '../lib/host/processes/spawn.ts';
import type { Job } from '../lib/jobs/job.ts';
import { locateProgram, maxProgramHours, tryProgram } from '../lib/jobs/programs.ts';
import { isServerReady } from '../lib/jobs/server.ts';
import { controlDataArgv, parseControlData } from '../lib/postgres/data/controldata.ts';
import { quoteConfigValue } from '../lib/postgres/settings/config-text.ts';
import { parsePrimaryLimits } from '../lib/postgres/settings/standby-limits.ts';
import { buildHistoryFileName } from '../lib/postgres/wal/timeline-history.ts';
import type { Backup } from '../wal/archive-contents/backups.ts';
import { buildTargetSetting, type RestoreTarget } from './rules/target.ts';
import { fetchTimelineHistory, type BackupStore } from './store.ts';
import { expectFreeSpace, withTemporaryDirectory, writePrivateFile } from './work-directory.ts';
import { listSegmentRuns } from '../lib/postgres/wal/segment-runs.ts';
import { hasMarker, type Marker } from './markers.ts';

/** The plan of one restore. `data`: the data directory to create, which must not exist yet. */
export type RecoveryPlan = {
  readonly store: BackupStore;
  readonly backup: Backup;
  readonly target: RestoreTarget;
  readonly data: string;
  /** A row that the restored data must contain, to show that no archived WAL is missing (markers.ts). */
  readonly marker: Marker | undefined;
};

export const restoredServerPort = 5439;

/**
 * These settings stay in postgresql.auto.conf, where they override postgresql.conf. So the restored server stays cut off from other systems
 * even if an administrator starts it with the region's configuration files.
 */
const isolationSettings = {
  ...{ listen_addresses: '', port: restoredServerPort, external_pid_file: '' },
  ...{ archive_mode: 'off', synchronous_standby_names: '', primary_conninfo: '' },
  ...{ max_logical_replication_workers: 0, shared_preload_libraries: '', shared_buffers: '128MB' },
};

type Settings = Readonly<Record<string, string | number>>;
const formatSettings = (settings: Settings): string =>
  Object.entries(settings)
    .map(([name, value]) => `${name} = ${quoteConfigValue(String(value))}\n`)
    .join('');

/**
 * Calls `use` while the restored server accepts connections, then shuts the server down. Throws the server's error if the recovery fails.
 */
export async function withRestoredServer<T>(job: Job, recovery: RecoveryPlan, use: () => Promise<T>): Promise<T> {
  await prepareDataDirectory(job, recovery);
  await expectTimelineStartsArchived(job, recovery);
  return withTemporaryDirectory(async (folder) => {
    writePrivateFile(join(folder, 'pg_hba.conf'), 'local all postgres peer\n');
    writePrivateFile(
      join(folder, 'postgresql.conf'),
      formatSettings(await buildRecoverySettings(job, recovery, folder)),
    );
    job.progress('replaying WAL');
    const stop = new AbortController();
    // The recovery ends with a promotion, which starts a new timeline. archive_mode is on without an archive_command, so the WAL files of
    // that timeline stay queued for archiving. If the restored data later replace the region's data, the region archives these files.
    const argv = [
      locateProgram(job, 'postgres'),
      '-D',
      recovery.data,
      `--config-file=${folder}/postgresql.conf`,
      '--archive-mode=on',
    ] as const;
    const running = runTiedToProcess({ argv, env: { HOME: job.home } }, stop.signal, maxProgramHours);
    try {
      while (!isServerReady(recovery.data)) {
        const ended = await Promise.race([running, sleep(100, undefined, { signal: job.signal })]);
        if (ended !== undefined) throw new OperationalError(describeFailedRecovery(ended.stderr));
      }
      const { marker, data } = recovery;
      if (marker !== undefined && !(await hasMarker(data, marker)))
        throw new OperationalError(
          `the restored data lack the test row (marker) of ${marker.at}, so the archive has lost WAL. See cfha backup check`,
        );
      return await use();
    } finally {
      stop.abort();
      await running;
    }
  });
}

async function prepareDataDirectory(job: Job, { store: { tool, lineage }, backup, data }: RecoveryPlan): Promise<void> {
  expectFreeSpace(dirname(data), backup.bytes);
  job.progress(`copying the backup ${backup.id}`);
  await tool.fetch(backup, data);
  if (listDirectory(join(data, 'pg_tblspc')).length > 0)
    throw new OperationalError(
      `the backup ${backup.id} has tablespaces. Restore it directly with the tool that created it`,
    );
  // A backup from a standby contains standby.signal. With that file the recovery would never end.
  deleteFile(join(data, 'standby.signal'));
  writePrivateFile(join(data, 'recovery.signal'), '');
  writePrivateFile(
    join(data, 'postgresql.auto.conf'),
    `# cfha backup restore: this copy must not act as the region.\n${formatSettings(isolationSettings)}`,
  );
  const history = lineage.timeline === 1 ? undefined : await fetchTimelineHistory(job, tool, lineage.timeline);
  if (history !== undefined) writePrivateFile(join(data, 'pg_wal', buildHistoryFileName(lineage.timeline)), history);
}

/**
 * Throws if the archive lacks the first segment of a timeline that started after the backup. Without that segment, the recovery would
 * replay the previous timeline beyond the fork, which is abandoned WAL, and report no error.
 */
async function expectTimelineStartsArchived(
  job: Job,
  { store: { tool, lineage }, backup, data }: RecoveryPlan,
): Promise<void> {
  const { systemId, segmentBytes } = parseControlData(
    await tryProgram(job, controlDataArgv(locateProgram(job, 'pg_ctl'), data)),
  );
  const end = (lineage.ancestors.at(-1)?.until ?? 0n) + 1n;
  for (const {
    timeline,
    names: [name = ''],
  } of listSegmentRuns({ ...lineage, systemId, end }, backup.end, segmentBytes)) {
    if (timeline === backup.timeline) continue;
    const { code } = await withTemporaryDirectory((folder) =>
      tryProgram(job, tool.fetchWalArgv(name, join(folder, name), data)),
    );
    if (code !== 0)
      throw new OperationalError(
        `the archive lacks ${name}, the first segment of timeline ${timeline}. Run the command on the primary, or name an earlier timeline with --timeline`,
      );
  }
}

async function buildRecoverySettings(
  job: Job,
  { store, target, data }: RecoveryPlan,
  folder: string,
): Promise<Settings> {
  const limits = parsePrimaryLimits(await tryProgram(job, controlDataArgv(locateProgram(job, 'pg_ctl'), data)));
  return {
    ...{ ...limits, max_replication_slots: 100, wal_log_hints: 'on', autovacuum: 'off', hot_standby: 'off' },
    ...{
      unix_socket_directories: folder,
      hba_file: join(folder, 'pg_hba.conf'),
      ident_file: '/dev/null',
      log_line_prefix: '',
      log_timezone: 'UTC',
    },
    // PostgreSQL treats every exit code of restore_command from 1 to 125 as the end of the archive. The backup tools report a missing file
    // only with exit code 1, so the command turns every other failure into 255, which aborts the recovery.
    restore_command: `${formatCommandLine(store.tool.fetchWalArgv('%f', '%p', data))} || exit $(($? == 1 ? 1 : 255))`,
    ...{
      ...buildTargetSetting(target),
      recovery_target_timeline: store.lineage.timeline,
      recovery_target_action: 'promote',
    },
  };
}

function describeFailedRecovery(log: string): string {
  const [, last] = /last completed transaction was at log time (.*)/.exec(log) ?? [];
  if (log.includes('recovery ended before configured recovery target'))
    return `the archived WAL ends before the target${last === undefined ? '' : `; the last archived commit is from ${last}`}. Look for a gap with cfha backup check. For a target within the last hour, run the command on the primary`;
  const errors = log.split('\n').filter((line) => /^(FATAL|PANIC|cfha wal)|ERROR/.test(line));
  return `the recovery failed: ${errors.slice(-3).join('; ') || log.slice(-300)}`;
}
