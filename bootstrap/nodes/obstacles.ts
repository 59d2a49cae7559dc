// Why the nodes of a region cannot change now. Pure.
import { getOwn } from '../../lib/own-property.ts';
import { findValueForNode, isSameNode } from '../../lib/pacemaker/node-name.ts';
import { isOwnAgent } from '../../meta/agent-names.ts';
import type { RegionContext } from '../context.ts';
import { removalMarkerPath } from '../../region/inventory/paths.ts';
import { isFileUpToDate } from '../engine/requirements.ts';
import { getHostFacts, type Facts } from '../look/facts.ts';
import type { Message } from '../../region/messages.ts';
import { buildDesiredConfiguration } from '../cluster/cib/desired-configuration.ts';
import {
  findByName,
  hasOtherAddress,
  includesNode,
  isChanging,
  isPresent,
  listJoiningNodes,
  listSurplusNodes,
  type NodeChange,
} from './change.ts';

export function blockIf(condition: boolean, because: string, remedy: string): Message[] {
  return condition ? [{ code: 'NODE_CHANGE_BLOCKED', because, remedy }] : [];
}

/** Returns why bootstrap must not build a region on these hosts, although none of them runs one. */
export function listSecondRegionObstacles(removed: readonly string[], { hosts }: Facts): Message[] {
  const marked = Object.entries(hosts).filter(
    ([, { files, data }]) => files[removalMarkerPath] !== undefined && data.state === 'ours',
  );
  return [
    ...blockIf(
      removed.length > 0,
      'no host of the region file or of --remove runs the region with quorum',
      'Start the region. If the name of a former node does not resolve on this host, use --remove NODE=ADDRESS.',
    ),
    ...marked.flatMap(([host]) =>
      blockIf(
        true,
        `${host} was removed from its region, so its data are out of date`,
        `Use the region file with the present nodes. To build another region from these data, delete ${removalMarkerPath} on ${host}.`,
      ),
    ),
  ];
}

/** `removed`: the names of --remove. */
export function listMissingConsents({ wanted, region }: NodeChange, removed: readonly string[]): Message[] {
  const nodes = region.corosync.nodes.map(({ name, address }) => `${name} ${address}`).join(', ');
  return listSurplusNodes(wanted, region)
    .filter((host) => !includesNode(removed, host))
    .map((host) => ({ code: 'NODES_DIFFER', host, nodes }));
}

/** `facts`: those of the nodes in the region file. */
export function listRegionObstacles(context: RegionContext, change: NodeChange, facts: Facts): Message[] {
  const { region } = change;
  return [
    ...listUnsupportedSetups(change, facts),
    ...blockIf(
      region.primary === undefined,
      'the region has no primary',
      'See cfha status for the remedy. If no node has usable data, build the region again with postgres.source.backup.',
    ),
    ...region.corosync.nodes.flatMap(({ name }) => listMemberObstacles(change, name)),
    ...listJoiningNodes(change).flatMap((name) => listJoinerObstacles(context, change, { facts, name })),
  ];
}

function listUnsupportedSetups({ wanted, region: { configuration } }: NodeChange, { hosts }: Facts): Message[] {
  const rebuild = 'Build a new region with postgres.source.clone.';
  const usesSbd =
    (wanted.fencing.sbd ?? wanted.fencing.watchdog) !== undefined ||
    Object.values(hosts).some(({ units }) => units['sbd.service']?.active === true);
  const enabled = Object.entries(hosts).flatMap(([name, { units }]) =>
    units['sbd.service']?.enabled === true ? name : [],
  );
  const agent = getOwn(configuration.resources, wanted.cluster.resources.postgresql)?.agent;
  return [
    ...blockIf(usesSbd, 'the region uses sbd, which resets a node if the votes are wrong for a moment', rebuild),
    ...blockIf(
      !usesSbd && enabled.length > 0,
      `sbd is enabled on ${enabled.join(', ')}, so pcs would treat the region as one with sbd`,
      'Run systemctl disable sbd there.',
    ),
    ...blockIf(
      configuration.constraints.some(({ constraint }) => constraint === 'ticket'),
      'the region is a site of a pair, whose other hosts know its nodes',
      rebuild,
    ),
    ...blockIf(!isOwnAgent(agent), 'PostgreSQL does not run under the agent of cfha', 'Run cfha migrate first.'),
  ];
}

function listMemberObstacles({ wanted, region, steps, leavers }: NodeChange, name: string): Message[] {
  if (isPresent(region, name))
    return blockIf(
      findByName([...wanted.nodes, ...leavers], name) === undefined,
      `${name} is online, but cfha cannot log in there to take it out of service`,
      `Repair ssh to ${name}, or shut ${name} down.`,
    );
  return [
    ...blockIf(
      findValueForNode(region.status.nodes, name)?.expected === 'member',
      `${name} is lost and not fenced, so it may still run`,
      `Wait for the fencing. If that fails, make sure that the machine is off, and run cfha confirm-off ${name}.`,
    ),
    ...blockIf(
      !steps.some(({ node }) => isSameNode(node, name)),
      `${name} is offline, so it would miss the change`,
      `Start it (pcs cluster start ${name}), or remove it too.`,
    ),
  ];
}

function listJoinerObstacles(
  { replaced }: RegionContext,
  { wanted, region }: NodeChange,
  { facts, name }: { readonly facts: Facts; readonly name: string },
): Message[] {
  const { server, data, corosync } = getHostFacts(facts, name);
  if (isPresent(region, name))
    return corosync?.name === wanted.region ? [] : [{ code: 'REPLACED_IS_MEMBER', host: name }];
  const moves = wanted.nodes.some((node) => node.name === name && hasOtherAddress(region.corosync, node));
  const isOtherMachine = moves && data.state !== 'ours' && !isChanging(region, name);
  return [
    ...(isOtherMachine && replaced !== name ? [{ code: 'CLUSTER_INCOMPLETE', host: name } as const] : []),
    ...blockIf(
      server.state !== 'stopped',
      `PostgreSQL runs on ${name}, outside the region`,
      'Find out who uses that server, and stop it.',
    ),
  ];
}

/** The parameters with which a new node is set up, and with which it reaches the primary. */
const joinParameters = ['pgctl', 'pgdata', 'pgport', 'master_ip', 'repuser'];

/**
 * A new node is set up as the region file says. So the running nodes must agree with the file in all that they share
 * with that node.
 */
export function listMixedChanges(context: RegionContext, change: NodeChange, facts: Facts): Message[] {
  const { spec, layout, secretFiles } = context;
  const { corosync, configuration } = change.region;
  const id = spec.cluster.resources.postgresql;
  const wanted = buildDesiredConfiguration(spec, layout).resources.find((one) => one.id === id)?.attributes;
  const found = getOwn(configuration.resources, id)?.attributes;
  const verifies = (parameters: typeof found): boolean =>
    (parameters?.['primary_conninfo_opt'] ?? '').includes('sslmode=');
  const primary = getHostFacts(facts, layout.first.name);
  const differences = {
    ...Object.fromEntries(joinParameters.map((name) => [name, getOwn(wanted, name) !== getOwn(found, name)])),
    TLS: verifies(wanted) !== verifies(found),
    'the replication password': secretFiles.some(
      (file) => file.path === layout.passfile && !isFileUpToDate(file, primary),
    ),
    'the number of rings':
      corosync.nodes.some(({ second }) => second !== undefined) !==
      change.wanted.nodes.some((node) => node.second_address !== undefined),
    'the quorum device': corosync.device !== undefined && corosync.device.host !== spec.quorum?.host,
  };
  const changed = Object.entries(differences).flatMap(([what, differs]) => (differs ? [what] : []));
  return blockIf(
    changed.length > 0,
    `the region file also changes ${changed.join(', ')}`,
    'Make that change in a run of its own.',
  );
}
