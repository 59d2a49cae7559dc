// Goals for cfha's own services and timers on the nodes.
import { unitFilePath } from '../../lib/host/processes/systemd.ts';
import { getOwn } from '../../lib/own-property.ts';
import { writeAttributeArgv } from '../../lib/pacemaker/attributes.ts';
import { backupTimerInstallAttribute } from '../../meta/job-results.ts';
import type { RegionContext } from '../context.ts';
import type { Goal, Command } from '../engine/goal.ts';
import {
  requireOnEachNode,
  listFileProblems,
  listUnitProblems,
  isFileUpToDate,
  listFileWrites,
  writeFileCommand,
} from '../engine/requirements.ts';
import type { HostFacts } from '../look/facts.ts';
import { listManagedJobs, isJobWanted, dependsOnFile } from './jobs.ts';
import { listMonitoringUnits, installEndpointArgv } from './monitoring.ts';

/**
 * The goal that each node has exactly the background jobs (watcher, backup, maintenance, scan, feed) and the pooler
 * list of the region file.
 */
export function buildJobsInstalledGoal(context: RegionContext): Goal {
  const feed = context.spec.feed === undefined ? '' : ', feed';
  return {
    id: 'nodes/jobs',
    title: `watcher, backup, maintenance, scan${feed} and poolers match the region file on all nodes`,
    ...requireOnEachNode(
      context,
      (host) => listJobDifferences(context, host),
      (host, on) => listJobUpdateCommands(context, host, on),
    ),
  };
}

const listWantedUnits = ({ spec }: RegionContext): readonly string[] =>
  listManagedJobs(spec)
    .managed.filter((job) => isJobWanted(spec, job))
    .map(({ unit }) => unit);
const listSurplusFiles = ({ spec, jobFiles }: RegionContext, { files }: HostFacts) =>
  listManagedJobs(spec).paths.filter(
    (path) => getOwn(files, path) !== undefined && !jobFiles.some((file) => file.path === path),
  );

function listJobDifferences(context: RegionContext, host: HostFacts): readonly string[] {
  return [
    ...listFileProblems(context.jobFiles, host),
    ...listSurplusFiles(context, host).map((path) => `${path} exists, but the region file no longer needs it`),
    ...listUnitProblems(listWantedUnits(context), host),
  ];
}

/** Returns the command that stores the current time in a node attribute, as the time at which backups were enabled. */
const recordBackupsEnabledArgv = (node: string): Command['run'] => [
  'sh',
  '-c',
  'crm_attribute --node="$1" --name="$2" --lifetime=forever --update="$(date +%s)"',
  'record-start',
  node,
  backupTimerInstallAttribute,
];

/**
 * Returns the commands that update the jobs of a node. The units whose files change are stopped first and started last,
 * so after an interruption the next run finds stopped units. For the backup and the corruption scan only the timer is
 * stopped, so a running job continues.
 */
function listJobUpdateCommands(context: RegionContext, host: HostFacts, on: string): readonly Command[] {
  const changed = [
    ...context.jobFiles.filter((file) => !isFileUpToDate(file, host)).map(({ path }) => path),
    ...listSurplusFiles(context, host),
  ];
  const outdated = listManagedJobs(context.spec)
    .managed.filter((job) => changed.some((path) => dependsOnFile(job, path)))
    .map(({ unit }): string => unit);
  const stopped = listPresentJobs(context, host).filter(({ unit }) => outdated.includes(unit));
  const started = listWantedUnits(context).filter(
    (unit) => outdated.includes(unit) || listUnitProblems([unit], host).length > 0,
  );
  const describe = (summary: string, run: Command['run']): Command => ({ on, summary, run });
  return [
    ...stopped.map(({ unit }) => describe(`stop ${unit}`, ['systemctl', 'disable', '--now', unit])),
    ...(context.spec.pair === undefined ? listAttributeCommands(context, host, on) : []),
    ...listSurplusFiles(context, host).map((path) => describe(`remove ${path}`, ['rm', '--', path])),
    ...listFileWrites(context.jobFiles, host, on),
    ...started.map((unit) => describe(`enable and start ${unit}`, ['systemctl', 'enable', '--now', unit])),
  ];
}

const listPresentJobs = ({ spec }: RegionContext, { files }: HostFacts) =>
  listManagedJobs(spec).managed.filter(({ unit }) => getOwn(files, unitFilePath(unit)) !== undefined);

function listAttributeCommands(context: RegionContext, host: HostFacts, on: string): readonly Command[] {
  const present = listPresentJobs(context, host);
  const results = present.flatMap((job) => (isJobWanted(context.spec, job) ? [] : job.attributes));
  const beginsBackups = context.spec.backup !== undefined && !present.some(({ key }) => key === 'backup');
  return [
    ...results.map((name) => ({
      on,
      summary: `delete the node attribute ${name}`,
      run: writeAttributeArgv({ node: on, name, lifetime: 'forever', value: undefined }),
    })),
    ...(beginsBackups ? [{ on, summary: 'record when backups were enabled', run: recordBackupsEnabledArgv(on) }] : []),
  ];
}

/**
 * The goal that each node runs the health endpoint, and cfha-status.service, which records the status history and sends
 * events. The goal exists only with `monitoring` in the region file.
 */
export function buildMonitoringRunningGoals(context: RegionContext): Goal[] {
  const [file] = context.monitoringFiles;
  if (file === undefined) return [];
  const units = listMonitoringUnits(context.spec);
  const listProblems = (host: HostFacts) => [...listFileProblems([file], host), ...listUnitProblems(units, host)];
  const goal: Goal = {
    id: 'nodes/monitoring',
    title: 'the health endpoint and cfha-status.service (history and events) run on all nodes',
    effects: ({ hosts }) =>
      Object.values(hosts).some((host) => getOwn(host.files, file.path) !== undefined && listProblems(host).length > 0)
        ? ['the endpoint restarts: a load balancer that checks it may close the connections to that node']
        : [],
    // The settings file is written last: if a run is interrupted earlier, the next run finds the file missing or
    // outdated and installs again.
    ...requireOnEachNode(context, listProblems, (_, on) => [
      { on, summary: `install ${units.join(' and ')}`, run: installEndpointArgv(context.spec) },
      writeFileCommand(on, file),
    ]),
  };
  return [goal];
}
