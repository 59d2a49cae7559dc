// Goals for the cluster: Corosync and Pacemaker are configured, enabled and running on all nodes.
import { formatUnit } from '../../lib/host/system-files/unit-text.ts';
import { isSameAddress } from '../../lib/host/network/address.ts';
import { buildGoalCall } from '../../lib/host/node-calls/call.ts';
import { getOwn } from '../../lib/own-property.ts';
import { pacemakerDropInPath, pacemakerDropInText } from '../../lib/pacemaker/drop-in.ts';
import { isSameNode, findValueForNode } from '../../lib/pacemaker/node-name.ts';
import * as pcs from '../../lib/pacemaker/pcs.ts';
import type { Node } from '../../region/file/schema.ts';
import { fenceDirectoryDropInPath } from '../../region/inventory/paths.ts';
import type { RegionContext } from '../context.ts';
import { listTotemChanges } from '../../region/inventory/corosync-timeouts.ts';
import {
  requireOnEachNode,
  listProblemsOnNodes,
  listNodeNames,
  firstNodeCommand,
  requireFiles,
  reloadSystemdCommand,
  listUnitProblems,
} from '../engine/requirements.ts';
import { buildWantedFile } from '../engine/wanted-file.ts';
import {
  findClusterFacts,
  getHostFacts,
  isDebianDefaultCluster,
  type CorosyncFacts,
  type Facts,
} from '../look/facts.ts';
import { writeFirstCibCall } from './first-cib.ts';
import { listStartProperties } from './cib/desired-configuration.ts';
import type { Command, Goal } from '../engine/goal.ts';

// Stops the default cluster that Debian's package installs. `pcs cluster setup` removes the remaining files of that
// cluster later. `pcs cluster destroy` is not used, because it takes 4 s for each node.
const removeDefaultClusterScript = 'systemctl stop pacemaker corosync; rm -f /etc/corosync/corosync.conf';

export function buildDefaultClusterRemovedGoal(context: RegionContext): Goal {
  return {
    id: 'cluster/default-removed',
    title: 'the default cluster of the distribution’s packages is removed',
    ...requireOnEachNode(
      context,
      ({ corosync }) => (isDebianDefaultCluster(corosync) ? ['the default cluster "debian" exists'] : []),
      (_, on) => [
        { on, summary: 'remove cluster "debian"', run: ['sh', '-euc', removeDefaultClusterScript, 'debian'] },
      ],
    ),
  };
}

/**
 * Whether a node's corosync.conf has the name and the nodes of the region. While the nodes change, only the name
 * counts.
 */
export function isRegionCluster(
  { spec, joining }: Pick<RegionContext, 'spec' | 'joining'>,
  found: CorosyncFacts | undefined,
): boolean {
  if (joining !== undefined) return found?.name === spec.region;
  // A node's name is accepted as its address, because pcs writes the name into corosync.conf if `addr=` is not given.
  // The preflight checks that the name resolves to the right address.
  const has = (name: string, address: string) =>
    found?.nodes.some(
      (node) => isSameNode(node.name, name) && (isSameAddress(node.address, address) || isSameNode(node.address, name)),
    ) === true;
  return (
    found?.name === spec.region &&
    found.nodes.length === spec.nodes.length &&
    spec.nodes.every(({ name, address }) => has(name, address))
  );
}

/**
 * A package that declares hacluster with `u!` (sysusers.d(5)) creates the account as expired, and pcsd then refuses
 * each password.
 */
function listHaclusterLoginCommands({ hacluster }: RegionContext, on: string): readonly Command[] {
  return [
    { on, summary: 'set a random password for hacluster', run: ['chpasswd'], input: `hacluster:${hacluster}\n` },
    { on, summary: 'remove the expiry date of hacluster', run: ['usermod', '--expiredate=-1', 'hacluster'] },
  ];
}

/** Returns the commands that give pcs on the node `on` a token for each of these nodes. */
export function listAuthenticationCommands(
  context: RegionContext,
  on: string,
  nodes: readonly Node[],
  whom: string,
): Command[] {
  return [
    ...nodes.flatMap(({ name }) => listHaclusterLoginCommands(context, name)),
    { on, summary: `authenticate ${whom}`, run: pcs.hostAuthArgv(nodes), input: `${context.hacluster}\n` },
  ];
}

export function buildNodesAuthenticatedGoal(context: RegionContext): Goal {
  const { spec, layout } = context;
  const listUnknown = (facts: Facts) =>
    spec.nodes.filter(({ name }) => !getHostFacts(facts, layout.first.name).authenticated.includes(name));
  return {
    id: 'cluster/authenticated',
    title: `pcs on ${layout.first.name} is authenticated with all nodes`,
    lacks: (facts) =>
      listUnknown(facts).map(
        ({ name }) => `${layout.first.name} has no pcs token for ${name}, where hacluster gets a random password`,
      ),
    commands: (facts) => listAuthenticationCommands(context, layout.first.name, listUnknown(facts), 'the nodes'),
  };
}

export function buildClusterCreatedGoal(context: RegionContext): Goal {
  const { spec } = context;
  const all = listNodeNames(context);
  return {
    id: 'cluster/created',
    title: `Corosync cluster "${spec.region}" exists on ${all.join(', ')}`,
    lacks: (facts) =>
      listProblemsOnNodes(context, facts, ({ corosync }) =>
        isRegionCluster(context, corosync) ? [] : [`no cluster "${spec.region}"`],
      ),
    // `pcs cluster setup` runs with --force, which replaces a cluster that an interrupted run left on some nodes. No
    // other cluster can be destroyed, because the preflight refuses nodes that have one.
    commands: () => [
      firstNodeCommand(
        context,
        'create the cluster',
        pcs.clusterSetupArgv(spec.region, spec.nodes, listTotemChanges(spec)),
      ),
      ...listFirstCibCommands(context),
    ],
  };
}

/** Without these commands, the first start of two nodes waits 20 s for a controller that cannot exist. */
function listFirstCibCommands(context: RegionContext): readonly Command[] {
  const properties = listStartProperties(context.spec);
  const call = buildGoalCall(writeFirstCibCall, { properties }, 'hacluster');
  const nodes = Object.keys(properties).length === 0 ? [] : listNodeNames(context);
  return nodes.map((on) => ({ on, summary: 'shorten the first start of the cluster', ...call }));
}

const clusterUnits = ['corosync.service', 'pacemaker.service'];

export function buildClusterStartedGoal(context: RegionContext): Goal {
  return {
    id: 'cluster/started',
    title: 'Corosync and Pacemaker run on all nodes',
    lacks: (facts) =>
      listProblemsOnNodes(context, facts, ({ units }) =>
        clusterUnits.filter((unit) => getOwn(units, unit)?.active !== true).map((unit) => `${unit} does not run`),
      ),
    commands: () => [firstNodeCommand(context, 'start the cluster', pcs.clusterStartArgv(120))],
  };
}

export function buildClusterEnabledGoal(context: RegionContext): Goal {
  const all = listNodeNames(context);
  return {
    id: 'cluster/enabled',
    title: 'Corosync and Pacemaker start at boot',
    lacks: (facts) =>
      listProblemsOnNodes(context, facts, (host) =>
        clusterUnits
          .filter((unit) => getOwn(host.units, unit)?.enabled !== true)
          .map((unit) => `${unit} is not enabled`),
      ),
    // `systemctl enable` on each node does the same as `pcs cluster enable --all`, ten times faster.
    commands: () =>
      all.map((name) => ({ on: name, summary: 'enable the cluster', run: ['systemctl', 'enable', ...clusterUnits] })),
  };
}

export function buildNodesOnlineGoal(context: RegionContext): Goal {
  const all = listNodeNames(context);
  return {
    id: 'cluster/online',
    title: 'all nodes are online and have quorum',
    withinSeconds: 120,
    lacks: (facts) => {
      const cluster = findClusterFacts(facts)?.status;
      if (cluster === undefined) return ['Pacemaker does not answer'];
      const offline = all
        .filter((name) => findValueForNode(cluster.nodes, name)?.online !== true)
        .map((name) => `${name} is not online`);
      return cluster.quorate ? offline : [...offline, 'the cluster has no quorum'];
    },
    commands: () => [],
  };
}

export function buildPacemakerUnitGoal(context: RegionContext): Goal {
  const description = 'the settings of Pacemaker’s unit';
  const file = buildWantedFile({ path: pacemakerDropInPath, content: pacemakerDropInText, description });
  return {
    id: 'cluster/pacemaker-unit',
    title: 'Pacemaker survives a backend that runs out of memory, and a fence device that confirms late',
    ...requireFiles(context, [file], reloadSystemdCommand),
  };
}

export function buildPcsdRunningGoal(context: RegionContext): Goal {
  return {
    id: 'cluster/pcsd',
    title: 'pcsd runs and is enabled',
    ...requireOnEachNode(
      context,
      (host) => listUnitProblems(['pcsd.service'], host).map(() => 'pcsd does not run or is not enabled'),
      (_, on) => [{ on, summary: 'enable and start pcsd', run: ['systemctl', 'enable', '--now', 'pcsd.service'] }],
    ),
  };
}

/**
 * The goal that fence agents work with a full system disk. fence_vmware_soap, for example, fails without a temporary
 * directory.
 */
export function buildFenceDirectoryGoal(context: RegionContext): Goal {
  // PostgreSQL inherits Pacemaker's environment, so TMPDIR would also move the files of its archive_command. TEMP is
  // read by Python, which falls back to /tmp if it cannot write there.
  const content = formatUnit({
    comment: 'Written by cfha: fence agents keep their temporary files in memory.',
    Service: { RuntimeDirectory: 'cfha-fence-agents', Environment: 'TEMP=/run/cfha-fence-agents' },
  });
  const description = 'the temporary directory of fence agents';
  const file = buildWantedFile({ path: fenceDirectoryDropInPath, content, description });
  return {
    id: 'cluster/fence-directory',
    title: 'fencing works with a full system disk, from the next start of Pacemaker on',
    ...requireFiles(context, [file], reloadSystemdCommand),
  };
}
