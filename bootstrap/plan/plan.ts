// Lists all goals of `cfha bootstrap`, in the order in which it reaches them.
import type { RegionContext } from '../context.ts';
import type { Goal } from './goal.ts';
import { agentAdopted, agentReleased, dataAdopted, rolesAdopted } from './goals/adoption.ts';
import { accessWritten } from './goals/access.ts';
import { archivePrepared, archiveReady } from './goals/archive.ts';
import * as cluster from './goals/cluster.ts';
import * as configuration from './goals/configuration.ts';
import { firewallConfigured } from './goals/firewall.ts';
import { databasesPresent } from './goals/data/databases.ts';
import * as nodes from './goals/nodes.ts';
import { instanceInitialised } from './goals/data/first-instance.ts';
import * as postgres from './goals/data/standby-data.ts';
import { secondRingPresent, quorumDevicePresent } from './goals/quorum.ts';
import * as provision from './goals/storage-and-routes.ts';
import * as server from './goals/server.ts';
import { regionHealthy } from './goals/region.ts';
import { replacementCloned, replacementJoined } from './goals/replacement.ts';
import { monitoringRunning } from './goals/monitoring.ts';
import { jobsInstalled } from './goals/jobs.ts';

/** Returns all goals of a region, in the order in which bootstrap reaches them. */
export function listGoals(context: RegionContext): Goal[] {
  if (context.adoption === 'release') return [agentReleased(context), regionHealthy(context)];
  const { instance, copies, handover, membership, configured } = selectOriginGoals(context);
  const goals = [
    nodes.executableInstalled,
    nodes.namesResolved,
    provision.storageMounted,
    nodes.passwordFilesInstalled,
    nodes.certificatesInstalled,
    rolesAdopted,
    dataAdopted,
    firewallConfigured,
    nodes.distributionServiceDisabled,
    provision.routesPresent,
    provision.archiveMounted,
    archivePrepared,
    ...instance,
    archiveReady,
    ...copies,
    server.settingsWritten,
    accessWritten,
    server.logRotated,
    ...handover,
    provision.dataLabelled,
    nodes.pcsdRunning,
    cluster.defaultClusterRemoved,
    ...membership,
    cluster.clusterStarted,
    cluster.clusterEnabled,
    cluster.nodesOnline,
    cluster.timeoutsSet,
    secondRingPresent,
    quorumDevicePresent,
    agentAdopted,
    ...configured,
    configuration.resourceParametersSet,
    regionHealthy,
    ...(context.adoption === undefined ? [databasesPresent] : []),
    server.settingsInForce,
    monitoringRunning,
    jobsInstalled,
  ];
  return goals.flatMap((goal) => goal(context));
}

type OriginGoals = Record<
  'instance' | 'copies' | 'handover' | 'membership' | 'configured',
  readonly ((context: RegionContext) => Goal)[]
>;

/** Returns the goals that depend on what exists already: nothing, a cluster to adopt, or a region that has lost a node. */
function selectOriginGoals({ adoption, replaced }: RegionContext): OriginGoals {
  const goals: OriginGoals = {
    instance: [instanceInitialised],
    copies: [postgres.standbysCloned],
    handover: [postgres.serversManagedByCluster],
    membership: [cluster.nodesAuthenticated, cluster.clusterCreated],
    configured: [configuration.resourcesConfigured],
  };
  // Adopted servers have their data, so no goal may create or copy an instance.
  if (adoption !== undefined) return { ...goals, instance: [], copies: [] };
  if (replaced === undefined) return goals;
  // The region serves clients, so no goal may start or stop a server. The fence device must have the new machine before that joins.
  return {
    instance: [],
    copies: [(context) => replacementCloned(context, replaced)],
    handover: [],
    membership: [
      configuration.resourcesConfigured,
      (context) => replacementJoined(context, replaced),
      cluster.nodesAuthenticated,
    ],
    configured: [],
  };
}
