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
import { monitoringRunning } from './goals/monitoring.ts';
import { jobsInstalled } from './goals/jobs.ts';

/** Returns all goals of a region, in the order in which bootstrap reaches them. */
export function listGoals(context: RegionContext): Goal[] {
  if (context.adoption === 'release') return [agentReleased(context), regionHealthy(context)];
  // Adopted servers have their data, so no goal may create or copy an instance. The first goal is `adopt/roles`.
  const unlessAdopted = (goal: (context: RegionContext) => Goal) => (context.adoption === undefined ? [goal] : []);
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
    ...unlessAdopted(instanceInitialised),
    archiveReady,
    ...unlessAdopted(postgres.standbysCloned),
    server.settingsWritten,
    accessWritten,
    server.logRotated,
    postgres.serversManagedByCluster,
    provision.dataLabelled,
    nodes.pcsdRunning,
    cluster.defaultClusterRemoved,
    cluster.nodesAuthenticated,
    cluster.clusterCreated,
    cluster.clusterStarted,
    cluster.clusterEnabled,
    cluster.nodesOnline,
    cluster.timeoutsSet,
    secondRingPresent,
    quorumDevicePresent,
    agentAdopted,
    configuration.resourcesConfigured,
    configuration.resourceParametersSet,
    regionHealthy,
    ...unlessAdopted(databasesPresent),
    server.settingsInForce,
    monitoringRunning,
    jobsInstalled,
  ];
  return goals.flatMap((goal) => goal(context));
}
