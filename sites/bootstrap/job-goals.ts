// The goals for the keys `monitoring`, `backup` and `maintenance` of a sites file. They are a region's, with a pair's
// roles.
import { listNodeNames, requireOnEachNode } from '../../bootstrap/engine/requirements.ts';
import { buildJobsInstalledGoal, buildMonitoringRunningGoals } from '../../bootstrap/services/goals.ts';
import { listManagedJobs } from '../../bootstrap/services/jobs.ts';
import type { HostFacts } from '../../bootstrap/look/facts.ts';
import { buildBackupTakenGoals, listBackupCommands } from '../../bootstrap/backup/first-backup-goal.ts';
import { jobSettingsFile } from '../../lib/jobs/settings.ts';
import { getOwn } from '../../lib/own-property.ts';
import { monitoringFile } from '../../lib/pacemaker/status-record.ts';
import { findNewestJobResult } from '../../meta/job-results.ts';
import { jobsTopic } from '../status/judge/jobs.ts';
import type { PairContext } from './context.ts';
import { getMember, listPrimaries, type MemberFacts, type PairFacts } from './facts.ts';
import type { Goal } from '../../bootstrap/engine/goal.ts';
import { executablePath } from '../../region/inventory/paths.ts';

export function buildSiteMonitoringGoals(context: PairContext): Goal[] {
  const names = { id: 'nodes/monitoring', title: 'the health endpoint and its recorder match the sites file' };
  if (context.spec.monitoring !== undefined)
    return buildMonitoringRunningGoals(context).map((goal) => ({ ...goal, ...names }));
  // An endpoint that was installed by hand has no settings file, and stays.
  const removed = requireOnEachNode(
    context,
    ({ files }) =>
      getOwn(files, monitoringFile) === undefined
        ? []
        : [`${monitoringFile} exists, but the sites file lacks the key monitoring`],
    ({ units }, on) => [
      units['cfha-serve.service']?.enabled === true || units['cfha-serve.service']?.active === true
        ? { on, summary: 'remove the endpoint and its recorder', run: [executablePath, 'serve', '--uninstall'] }
        : { on, summary: `remove ${monitoringFile}`, run: ['rm', '--', monitoringFile] },
    ],
  );
  return [
    { ...names, ...removed, effects: () => ['the endpoint stops: a load balancer that checks it finds no primary'] },
  ];
}

export function buildSiteJobsGoal(context: PairContext): Goal {
  return { ...buildJobsInstalledGoal(context), title: 'backup and maintenance match the sites file' };
}

function reportsBackup({ status }: MemberFacts): boolean {
  const { data = [] } = jobsTopic.schema.safeParse(getOwn(status?.evidence.measurements, jobsTopic.name)?.value);
  return (findNewestJobResult(data, 'backup')?.succeededAt ?? 0) > 0;
}

export function buildPairBackupGoals(context: PairContext): Goal<PairFacts>[] {
  return buildBackupTakenGoals(context).map((goal) => ({
    ...goal,
    title: 'the pair has a backup',
    lacks: (facts) => {
      const sites = listNodeNames(context).map((name) => getMember(facts, name));
      if (!sites.some(reportsBackup)) return ['no site has taken a backup'];
      return sites.some(({ hasBackup }) => hasBackup === true) ? [] : ['neither archive has a backup'];
    },
    commands: (facts) => listBackupCommands(context, listPrimaries(facts)[0] ?? context.config.first.host),
  }));
}

/**
 * Returns the goals that move a site's endpoint and jobs to a new cfha. `context` has only that site. No goal adds or
 * removes a key's units.
 */
export function listJobUpgradeGoals(context: PairContext, { files }: HostFacts): Goal[] {
  const has = (path: string): boolean => getOwn(files, path) !== undefined;
  const isWanted = (path: string): boolean => context.jobFiles.some((file) => file.path === path);
  const hasSameJobs =
    has(jobSettingsFile) && listManagedJobs(context.spec).paths.every((path) => has(path) === isWanted(path));
  return [
    ...(has(monitoringFile) && context.spec.monitoring !== undefined ? buildSiteMonitoringGoals(context) : []),
    ...(hasSameJobs ? [buildSiteJobsGoal(context)] : []),
  ];
}
