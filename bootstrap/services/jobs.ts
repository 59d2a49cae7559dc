// The settings files and systemd units for the region-file keys `backup`, `maintenance`, `scan`, `poolers` and
// `cluster.watcher`. Every node gets these files. Each job checks at run time whether its node is the primary or a
// standby.
import { buildJobSandbox } from '../../lib/host/unit-sandbox.ts';
import { jobSettingsFile, type JobSettings } from '../../lib/jobs/settings.ts';
import { poolersFile, type Poolers } from '../../lib/postgres/client/pooler.ts';
import { feedServiceFiles, feedServiceName } from '../../meta/feed/service.ts';
import { backupTimerInstallAttribute, buildJobAttributeName } from '../../meta/job-results.ts';
import { watcherName } from '../../meta/watcher.ts';
import type { NodeLayout } from '../../region/inventory/node-layout.ts';
import { executablePath } from '../../region/inventory/paths.ts';
import { manageiqTables } from '../../region/file/manageiq.ts';
import type { RegionSpec } from '../../region/file/schema.ts';
import { findWalArchive } from '../backup/archive/files.ts';
import { buildWantedFile, type WantedFile } from '../engine/wanted-file.ts';
import { formatWatcherService } from './watcher.ts';
import { unitFilePath } from '../../lib/host/processes/systemd.ts';
import { formatUnit, startAtBoot, startWithTimers, type Directives } from '../../lib/host/system-files/unit-text.ts';
import { findRepository, repositoryFiles } from '../../region/repository/repository.ts';

/**
 * The background jobs, each with its key in the region file and the systemd unit to enable. `scan` searches a standby
 * for corruption. `watcher` starts a failover without waiting for Pacemaker's next monitor. `attributes`: the node
 * attributes to delete when the key is removed.
 */
export const jobs = [
  {
    key: 'backup',
    unit: 'cfha-backup.timer',
    attributes: [backupTimerInstallAttribute, ...(['backup', 'check', 'proof'] as const).map(buildJobAttributeName)],
  },
  { key: 'maintenance', unit: 'cfha-maintenance.service', attributes: [] },
  { key: 'scan', unit: 'cfha-scan.timer', attributes: (['scanrun', 'scancrash'] as const).map(buildJobAttributeName) },
  { key: 'watcher', unit: `${watcherName}.service`, attributes: [] },
  { key: 'feed', unit: `${feedServiceName}.service`, attributes: [] },
] as const;

export function isJobWanted(spec: RegionSpec, { key }: (typeof jobs)[number]): boolean {
  return key === 'watcher' ? spec.cluster.watcher : spec[key] !== undefined;
}

const listUnitPaths = (some: readonly (typeof jobs)[number][]): ReadonlySet<string> =>
  new Set(some.flatMap(({ key, unit }) => [unit, `cfha-${key}.service`].map(unitFilePath)));

/**
 * The paths of all unit files and settings files that bootstrap can write for the jobs. Bootstrap removes such a file
 * if the region file does not need it.
 */
export const jobFilePaths = [
  ...listUnitPaths(jobs),
  poolersFile,
  jobSettingsFile,
  feedServiceFiles.feed,
  feedServiceFiles.passwords,
];

/**
 * Returns true if the job runs with this file, and so must start again when it changes. Each switchover reads the list
 * of the poolers again.
 */
export function dependsOnFile(job: (typeof jobs)[number], path: string): boolean {
  if (listUnitPaths(jobs).has(path)) return listUnitPaths([job]).has(path);
  if (path === jobSettingsFile) return job.key !== 'watcher' && job.key !== 'feed';
  if (path === feedServiceFiles.feed || path === feedServiceFiles.passwords) return job.key === 'feed';
  return path !== poolersFile;
}

/**
 * Returns the jobs and the files that bootstrap installs and removes. On a site of a pair, it leaves all others alone.
 */
export function listManagedJobs({ pair }: RegionSpec) {
  if (pair === undefined) return { managed: jobs, paths: jobFilePaths };
  const managed = jobs.filter(({ key }) => key === 'backup' || key === 'maintenance');
  return { managed, paths: [...listUnitPaths(managed), jobSettingsFile] };
}

// KillMode=mixed: systemd sends SIGTERM only to cfha, so that cfha can stop its child processes cleanly.
const describeService = (command: readonly string[], sandbox: string, more: Directives) => ({
  Unit: { Description: `cfha ${command.join(' ')}`, After: 'pacemaker.service remote-fs.target' },
  Service: [{ ExecStart: [executablePath, ...command], KillMode: 'mixed', SuccessExitStatus: 130 }, sandbox, more],
});

export const jobServiceTexts = {
  backup: formatUnit(describeService(['backup', 'run'], buildJobSandbox(true), { Type: 'oneshot', Nice: 10 })),
  maintenance: formatUnit({
    ...describeService(['maintain-tables', '--watch'], buildJobSandbox(false), { Restart: 'always', RestartSec: 10 }),
    Install: startAtBoot,
  }),
  scan: formatUnit(describeService(['scan', '--only-standby'], buildJobSandbox(false), { Type: 'oneshot' })),
} as const;

const formatTimer = (job: string, calendar: string): string =>
  formatUnit({
    Unit: { Description: `cfha ${job}, on the node whose role it is` },
    Timer: { OnCalendar: calendar },
    Install: startWithTimers,
  });

function buildBackupSettings(spec: RegionSpec): Pick<JobSettings, 'backup' | 'pgbackrestConfig'> {
  if (spec.backup === undefined) return {};
  const { repository, ...backup } = spec.backup;
  if (repository === undefined) return { backup };
  return { backup: { ...backup, pgbackrest: findRepository(spec)?.stanza }, pgbackrestConfig: repositoryFiles.config };
}

function buildJobSettings(spec: RegionSpec, { data, bindir: programs }: NodeLayout): JobSettings {
  const { maintenance, scan, postgres } = spec;
  const archive = findWalArchive(spec);
  return {
    data,
    programs,
    standbys: spec.nodes.filter((node) => node.replay_delay === undefined).length - 1,
    resource: spec.pair === undefined ? spec.cluster.resources.postgresql : undefined,
    ...buildBackupSettings(spec),
    scan,
    archive: archive?.by === 'cfha' ? { directory: archive.directory, keepDays: archive.keepDays } : undefined,
    maintenance: maintenance && {
      ...maintenance,
      tables: [...maintenance.tables, ...(postgres.application === 'manageiq' ? manageiqTables : [])],
    },
  };
}

/**
 * Returns the units and the settings file of the jobs. The settings contain the hash of the cfha executable. A new
 * executable therefore changes the file, which makes bootstrap restart the maintenance service.
 */
export function listJobFiles(spec: RegionSpec, layout: NodeLayout, executableHash: string): WantedFile[] {
  const calendars = { backup: 'hourly', scan: `${spec.scan?.hour ?? 0}:00` };
  const units = jobs.flatMap((job) => {
    const { key, unit } = job;
    if (key === 'watcher' || key === 'feed' || !isJobWanted(spec, job)) return [];
    const service = {
      path: unitFilePath(`cfha-${key}.service`),
      content: jobServiceTexts[key],
      description: `the ${key} service`,
    };
    if (key === 'maintenance') return [service];
    const timer = formatTimer(key, calendars[key]);
    return [service, { path: unitFilePath(unit), content: timer, description: `the ${key} timer` }];
  });
  if (units.length === 0) return [];
  const content = `${JSON.stringify({ ...buildJobSettings(spec, layout), executableHash }, undefined, 2)}\n`;
  return [...units, { path: jobSettingsFile, content, description: 'the settings of the jobs' }].map(buildWantedFile);
}

/**
 * Returns the systemd unit of `cfha watcher`, the service that shortens failovers; none with `cluster.watcher: false`.
 */
export function listWatcherFiles({ cluster, fencing }: RegionSpec, executableHash: string): WantedFile[] {
  if (!cluster.watcher) return [];
  const settings = {
    failover: cluster.failover,
    resource: cluster.resources.postgresql,
    powerOn: fencing.power_on === 'watcher',
    storageLimit: cluster.storage_timeout,
    warmStandby: cluster.warm_standby,
    keepConnections: cluster.reset_connections === false,
  };
  const path = unitFilePath(`${watcherName}.service`);
  const content = formatWatcherService(settings, executableHash);
  return [buildWantedFile({ path, content, description: 'the service of the watcher' })];
}

/**
 * Returns the file that lists the PgBouncer instances which a planned stop pauses, with their password; none without
 * `poolers`.
 */
export function listPoolerFiles({ poolers, postgres }: RegionSpec, password: string): WantedFile[] {
  if (poolers === undefined) return [];
  const others = poolers.databases === undefined ? postgres.databases.map(({ name }) => name) : [];
  const content: Poolers = {
    ...poolers,
    password,
    databases: poolers.databases ?? [postgres.database.name],
    otherDatabases: others.length === 0 ? undefined : others,
  };
  const description = 'the poolers and their password';
  return [buildWantedFile({ path: poolersFile, content: `${JSON.stringify(content)}\n`, mode: '0600', description })];
}
