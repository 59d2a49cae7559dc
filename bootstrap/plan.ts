// Lists the desired states (goals) that `cfha bootstrap` establishes on the nodes, in their order.
import * as adoption from './adoption/goals.ts';
import { buildSettingsGatheredGoals } from './adoption/outer-settings/goal.ts';
import * as archive from './backup/archive/goals.ts';
import { buildBackupTakenGoals } from './backup/first-backup-goal.ts';
import * as cib from './cluster/cib/goals.ts';
import * as corosync from './cluster/corosync/goals.ts';
import { buildQuorumDevicePresentGoals } from './cluster/corosync/quorum-device-goals.ts';
import * as cluster from './cluster/goals.ts';
import { buildRegionHealthyGoal } from './cluster/health-goals.ts';
import type { RegionContext } from './context.ts';
import { buildDatabasesPresentGoal } from './database/databases-goal.ts';
import { buildInstanceInitialisedGoal } from './database/instance-goal.ts';
import * as standbys from './database/standby-goals.ts';
import type { Goal } from './engine/goal.ts';
import * as sbd from './fencing/sbd/goals.ts';
import * as watchdog from './fencing/sbd/watchdog-goals.ts';
import * as hosts from './hosts/goals.ts';
import * as network from './network/goals.ts';
import { buildReplacementClonedGoal, buildReplacementJoinedGoal } from './nodes/goals/replacement.ts';
import { buildAccessWrittenGoal } from './server/access-goal.ts';
import * as server from './server/goals.ts';
import * as services from './services/goals.ts';
import * as storage from './storage/goals.ts';
import { buildWalVolumeGoals } from './storage/wal-volume/goals.ts';

/** Returns all goals of a region, in the order in which bootstrap reaches them. */
export function listGoals(context: RegionContext): Goal[] {
  if (context.adoption === 'release')
    return [adoption.buildAgentReleasedGoal(context), buildRegionHealthyGoal(context)];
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
      hosts.buildExecutableInstalledGoal,
      hosts.buildNamesResolvedGoal,
      storage.buildStorageMountedGoals,
      buildWalVolumeGoals,
      hosts.buildPasswordFilesInstalledGoal,
      server.buildCertificatesInstalledGoals,
      server.buildLogDirectoryGoals,
      buildSettingsGatheredGoals,
      adoption.buildRolesAdoptedGoals,
      adoption.buildDataAdoptedGoals,
      network.buildTestedFirewallGoal,
      hosts.buildPostgresUnitDisabledGoal,
      network.buildRoutesPresentGoal,
      storage.buildArchiveMountedGoals,
      archive.buildArchiveGoalsBeforeInstance,
    ),
    data: build(
      ...instance,
      archive.buildArchiveGoalsAfterInstance,
      ...baseBackups,
      server.buildSettingsWrittenGoal,
      buildAccessWrittenGoal,
      server.buildLogRotatedGoals,
      ...serverStops,
      storage.buildSelinuxLabelsGoal,
    ),
    cluster: build(
      cluster.buildPcsdRunningGoal,
      cluster.buildDefaultClusterRemovedGoal,
      cluster.buildFenceDirectoryGoal,
      cluster.buildPacemakerUnitGoal,
      ...membership,
      sbd.buildSbdGoals,
      watchdog.buildWatchdogPreparedGoals,
      sbd.buildJoinDelayGoal,
      cluster.buildClusterStartedGoal,
      cluster.buildClusterEnabledGoal,
      cluster.buildNodesOnlineGoal,
      corosync.buildCorosyncTimeoutsGoal,
      corosync.buildSecondRingPresentGoals,
      corosync.buildLinkTimersGoal,
      buildQuorumDevicePresentGoals,
      corosync.buildPrimaryPreferredGoals,
    ),
    resources: build(
      adoption.buildAgentAdoptedGoals,
      ...resources,
      cib.buildNoLeftFailureGoal,
      cib.buildResourceParametersSetGoal,
    ),
    service: build(
      buildRegionHealthyGoal,
      ...(context.adoption === undefined ? [buildDatabasesPresentGoal] : []),
      server.buildNoPendingRestartGoal,
      watchdog.buildWatchdogLevelGoals,
      services.buildMonitoringRunningGoals,
      services.buildJobsInstalledGoal,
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
function selectStartingPointGoals(context: RegionContext): StartingPointGoals {
  const { replaced } = context;
  const goals: StartingPointGoals = {
    instance: [buildInstanceInitialisedGoal],
    baseBackups: [standbys.buildStandbysClonedGoal],
    serverStops: [standbys.buildNoUnmanagedServerGoal],
    membership: [cluster.buildNodesAuthenticatedGoal, cluster.buildClusterCreatedGoal],
    resources: [cib.buildResourcesConfiguredGoal],
  };
  // Adopted servers have their data already, so the goals that create or copy an instance are left out.
  if (context.adoption !== undefined) return { ...goals, instance: [], baseBackups: [] };
  if (replaced === undefined) return goals;
  // During a replacement the region serves clients, so the goals that start or stop a server are left out. Pacemaker's
  // resources are updated before the new machine joins the cluster, because the fence device must be able to fence that
  // machine.
  return {
    instance: [],
    baseBackups: [() => buildReplacementClonedGoal(context, replaced)],
    serverStops: [],
    membership: [
      cib.buildResourcesConfiguredGoal,
      () => buildReplacementJoinedGoal(context, replaced),
      cluster.buildNodesAuthenticatedGoal,
    ],
    resources: [],
  };
}
