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

const buildRootOwnedFile = (path: string, content: string, description: string) => ({
  path,
  content,
  description,
  mode: '0644',
  owner: 'root',
});

/**
 * Returns the units and the settings file of the jobs. The settings contain the hash of the cfha executable. A new
 * executable therefore changes the file, which makes bootstrap restart the maintenance service.
 */
export function listJobFiles(spec: RegionSpec, layout: NodeLayout, executableHash: string) {
  const calendars = { backup: 'hourly', scan: `${spec.scan?.hour ?? 0}:00` };
  const units = jobs
    .flatMap((job) => (job.key !== 'watcher' && job.key !== 'feed' && isJobWanted(spec, job) ? [job] : []))
    .flatMap(({ key, unit }) => [
      buildRootOwnedFile(unitFilePath(`cfha-${key}.service`), jobServiceTexts[key], `the ${key} service`),
      ...(key === 'maintenance'
        ? []
        : [buildRootOwnedFile(unitFilePath(unit), formatTimer(key, calendars[key]), `the ${key} timer`)]),
    ]);
  const settings = `${JSON.stringify({ ...buildJobSettings(spec, layout), executableHash }, undefined, 2)}\n`;
  return units.length === 0
    ? []
    : [...units, buildRootOwnedFile(jobSettingsFile, settings, 'the settings of the jobs')];
}

/**
 * Returns the systemd unit of `cfha watcher`, the service that shortens failovers; none with `cluster.watcher: false`.
 */
export function listWatcherFiles(
  {
    cluster: {
      watcher,
      failover,
      resources,
      storage_timeout: storageLimit,
      warm_standby: warmStandby,
      reset_connections: resets,
    },
    fencing,
  }: RegionSpec,
  executableHash: string,
) {
  const powerOn = fencing.power_on === 'watcher';
  const text = formatWatcherService(
    { failover, resource: resources.postgresql, powerOn, storageLimit, warmStandby, keepConnections: resets === false },
    executableHash,
  );
  return watcher
    ? [buildRootOwnedFile(unitFilePath(`${watcherName}.service`), text, 'the service of the watcher')]
    : [];
}

/**
 * Returns the file that lists the PgBouncer instances which a planned stop pauses, with their password; none without
 * `poolers`.
 */
export function listPoolerFiles({ poolers, postgres }: RegionSpec, password: string) {
  if (poolers === undefined) return [];
  const others = poolers.databases === undefined ? postgres.databases.map(({ name }) => name) : [];
  const content: Poolers = {
    ...poolers,
    password,
    databases: poolers.databases ?? [postgres.database.name],
    otherDatabases: others.length === 0 ? undefined : others,
  };
  return [
    {
      ...buildRootOwnedFile(poolersFile, `${JSON.stringify(content)}\n`, 'the poolers and their password'),
      mode: '0600',
    },
  ];
}
