// Lists the desired states (goals) that `cfha bootstrap` establishes on the nodes, in their order.
import type { RegionContext } from './context.ts';
import { buildSettingsGatheredGoals } from './adoption/outer-settings/goal.ts';
import { buildWalVolumeGoals } from './storage/wal-volume/goals.ts';
import type { Goal } from './engine/goal.ts';
import {
  buildAgentAdoptedGoals,
  buildAgentReleasedGoal,
  buildDataAdoptedGoals,
  buildRolesAdoptedGoals,
} from './adoption/goals.ts';
import { buildAccessWrittenGoal } from './server/access-goal.ts';
import { buildArchiveGoalsBeforeInstance, buildArchiveGoalsAfterInstance } from './backup/archive/goals.ts';
import * as cluster from './cluster/goals.ts';
import * as configuration from './cluster/cib/goals.ts';
import { buildQuorumDevicePresentGoals } from './cluster/corosync/quorum-device-goals.ts';
import { buildTestedFirewallGoal } from './network/goals.ts';
import { buildDatabasesPresentGoal } from './database/databases-goal.ts';
import { buildBackupTakenGoals } from './backup/first-backup-goal.ts';
import * as nodes from './hosts/goals.ts';
import { buildInstanceInitialisedGoal } from './database/instance-goal.ts';
import * as postgres from './database/standby-goals.ts';
import { buildPrimaryPreferredGoals, buildSecondRingPresentGoals } from './cluster/corosync/quorum-goals.ts';
import * as provision from './storage/goals.ts';
import { buildLinkTimersGoal } from './cluster/corosync/link-timers-goal.ts';
import { buildSbdGoals } from './fencing/sbd/goals.ts';
import { buildWatchdogLevelGoals, buildWatchdogPreparedGoals } from './fencing/sbd/watchdog-goals.ts';
import * as server from './server/goals.ts';
import { buildRegionHealthyGoal } from './cluster/health/goals.ts';
import { buildReplacementClonedGoal, buildReplacementJoinedGoal } from './nodes/goals/replacement.ts';
import { buildMonitoringRunningGoals } from './services/monitoring-goal.ts';
import { buildJobsInstalledGoal } from './services/jobs-goal.ts';
import { buildFenceDirectoryGoal } from './fencing/fence-directory-goal.ts';
import { buildJoinDelayGoal } from './fencing/sbd/join-delay-goal.ts';
import { buildPacemakerUnitGoal } from './cluster/pacemaker-unit-goal.ts';

/** Returns all goals of a region, in the order in which bootstrap reaches them. */
export function listGoals(context: RegionContext): Goal[] {
  if (context.adoption === 'release') return [buildAgentReleasedGoal(context), buildRegionHealthyGoal(context)];
  const groups = listGoalGroups(context);
  return [...groups.hosts, ...groups.data, ...groups.cluster, ...groups.resources, ...groups.service];
}

/** `hosts` and `cluster` need no database. `resources` starts it, and `service` needs it running. */
export function listGoalGroups(
  context: RegionContext,
): Readonly<Record<'hosts' | 'data' | 'cluster' | 'resources' | 'service', readonly Goal[]>> {
  const { instance, baseBackups, serverStops, membership, resources } = selectStartingPointGoals(context);
  const build = (...goals: readonly ((context: RegionContext) => Goal | Goal[])[]): Goal[] =>
    goals.flatMap((goal) => goal(context));
  return {
    hosts: build(
      nodes.buildExecutableInstalledGoal,
      nodes.buildNamesResolvedGoal,
      provision.buildStorageMountedGoals,
      buildWalVolumeGoals,
      nodes.buildPasswordFilesInstalledGoal,
      server.buildCertificatesInstalledGoals,
      server.buildLogDirectoryGoals,
      buildSettingsGatheredGoals,
      buildRolesAdoptedGoals,
      buildDataAdoptedGoals,
      buildTestedFirewallGoal,
      nodes.buildPostgresUnitDisabledGoal,
      provision.buildRoutesPresentGoals,
      provision.buildArchiveMountedGoals,
      buildArchiveGoalsBeforeInstance,
    ),
    data: build(
      ...instance,
      buildArchiveGoalsAfterInstance,
      ...baseBackups,
      server.buildSettingsWrittenGoal,
      buildAccessWrittenGoal,
      server.buildLogRotatedGoals,
      ...serverStops,
      provision.buildSelinuxLabelsGoal,
    ),
    cluster: build(
      nodes.buildPcsdRunningGoal,
      cluster.buildDefaultClusterRemovedGoal,
      buildFenceDirectoryGoal,
      buildPacemakerUnitGoal,
      ...membership,
      buildSbdGoals,
      buildWatchdogPreparedGoals,
      buildJoinDelayGoal,
      cluster.buildClusterStartedGoal,
      cluster.buildClusterEnabledGoal,
      cluster.buildNodesOnlineGoal,
      cluster.buildCorosyncTimeoutsGoal,
      buildSecondRingPresentGoals,
      buildLinkTimersGoal,
      buildQuorumDevicePresentGoals,
      buildPrimaryPreferredGoals,
    ),
    resources: build(
      buildAgentAdoptedGoals,
      ...resources,
      configuration.buildNoLeftFailureGoal,
      configuration.buildResourceParametersSetGoal,
    ),
    service: build(
      buildRegionHealthyGoal,
      ...(context.adoption === undefined ? [buildDatabasesPresentGoal] : []),
      server.buildNoPendingRestartGoal,
      buildWatchdogLevelGoals,
      buildMonitoringRunningGoals,
      buildJobsInstalledGoal,
      buildBackupTakenGoals,
    ),
  };
}

/**
 * Groups of goals. `instance`: create the first data directory. `baseBackups`: take base backups. `serverStops`: stop
 * servers that run outside Pacemaker. `membership`: form or join the Corosync cluster. `resources`: create Pacemaker's
 * resources.
 */
type StartingPointGoals = Record<
  'instance' | 'baseBackups' | 'serverStops' | 'membership' | 'resources',
  readonly ((context: RegionContext) => Goal)[]
>;

/**
 * Returns the goals that depend on what exists already: nothing, a cluster to adopt, or a region that has lost a node.
 */
function selectStartingPointGoals({ adoption, replaced }: RegionContext): StartingPointGoals {
  const goals: StartingPointGoals = {
    instance: [buildInstanceInitialisedGoal],
    baseBackups: [postgres.buildStandbysClonedGoal],
    serverStops: [postgres.buildNoUnmanagedServerGoal],
    membership: [cluster.buildNodesAuthenticatedGoal, cluster.buildClusterCreatedGoal],
    resources: [configuration.buildResourcesConfiguredGoal],
  };
  // Adopted servers have their data already, so the goals that create or copy an instance are left out.
  if (adoption !== undefined) return { ...goals, instance: [], baseBackups: [] };
  if (replaced === undefined) return goals;
  // During a replacement the region serves clients, so the goals that start or stop a server are left out. Pacemaker's
  // resources are updated before the new machine joins the cluster, because the fence device must be able to fence that
  // machine.
  return {
    instance: [],
    baseBackups: [(context) => buildReplacementClonedGoal(context, replaced)],
    serverStops: [],
    membership: [
      configuration.buildResourcesConfiguredGoal,
      (context) => buildReplacementJoinedGoal(context, replaced),
      cluster.buildNodesAuthenticatedGoal,
    ],
    resources: [],
  };
}
