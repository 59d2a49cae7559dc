// Finds the running region, and the hosts of --remove. The region file no longer has their addresses, and may name only
// new nodes.
import { connectHosts, type Connections } from '../../lib/host/connections.ts';
import { isSameAddress } from '../../lib/host/network/address.ts';
import { createSideEffects } from '../engine/side-effects.ts';
import { removalMarkerPath } from '../../region/inventory/paths.ts';
import type { Facts, HostFacts } from '../look/facts.ts';
import { resolveAddress } from '../../region/cluster-reader.ts';
import type { Node } from '../../region/file/schema.ts';
import type { BootstrapRunContext } from '../request.ts';
import {
  findByName,
  findRunningRegion,
  listNodeSteps,
  parseRemoval,
  type NodeChange,
  type RunningRegion,
  type Removal,
} from './change.ts';

/** `facts`: those of the nodes in the region file. Returns undefined if no host runs the region. */
export async function discoverNodeChange(run: BootstrapRunContext, facts: Facts): Promise<NodeChange | undefined> {
  const { spec } = run.context;
  const removals = (run.request.removed ?? [])
    .map(parseRemoval)
    .filter((one, _, all) => findByName(all, one.name) === one);
  const visitAll = async (region?: RunningRegion): Promise<Visit[]> =>
    (await Promise.all(removals.map((one) => visit(run, one, region)))).flat();
  const findRegion = ({ hosts }: Facts, visits: readonly Visit[]): RunningRegion | undefined =>
    findRunningRegion(spec, {
      hosts: { ...hosts, ...Object.fromEntries(visits.map(({ node, host }) => [node.name, host])) },
    });
  const earlier = findRegion(facts, []) ?? findRegion(facts, await visitAll());
  if (earlier === undefined) return undefined;
  const visits = (await visitAll(earlier)).filter((one) => belongsToRegion(one, earlier));
  // A visit waits for the last command of a killed run, such as a switchover, so the cluster may have changed
  // meanwhile.
  const seen = visits.length === 0 ? { facts } : await run.sideEffects.collectFacts();
  const region = ('facts' in seen ? findRegion(seen.facts, visits) : undefined) ?? earlier;
  const leavers = visits.map(({ node }) => node);
  return { wanted: spec, region, steps: listNodeSteps(spec, region), leavers };
}

type Visit = { readonly node: Node; readonly host: HostFacts };

/**
 * Another machine may have got the address of a lost node. A host that is out of service already needs nothing more.
 */
function belongsToRegion({ node, host }: Visit, region: RunningRegion): boolean {
  const { corosync, data, files, cluster } = host;
  if (corosync?.name !== region.corosync.name || findByName(corosync.nodes, node.name) === undefined) return false;
  if (data.state === 'ours' && data.systemId !== region.systemId) return false;
  return findByName(region.corosync.nodes, node.name) !== undefined || isStray({ files, cluster });
}

function isStray({ files, cluster }: Pick<HostFacts, 'files' | 'cluster'>): boolean {
  return files[removalMarkerPath] === undefined && cluster?.status.quorate !== true;
}

async function locate({ name, address }: Removal, region: RunningRegion | undefined): Promise<Node | undefined> {
  const known = findByName(region?.corosync.nodes ?? [], name) ?? { name, address: address ?? name };
  const found = await resolveAddress(known.address);
  return found === undefined
    ? undefined
    : { name: known.name, address: found, second_address: known.second, routes: [] };
}

/** Returns nothing if the host does not answer. */
async function visit(run: BootstrapRunContext, removal: Removal, region: RunningRegion | undefined): Promise<Visit[]> {
  const { spec } = run.context;
  const node = await locate(removal, region);
  if (node === undefined || spec.nodes.some(({ address }) => isSameAddress(address, node.address))) return [];
  const hosts = connectHosts({ nodes: [node], ssh: spec.ssh }, run.request.file.folder);
  const seen = await withHosts(run, hosts).sideEffects.collectFacts().finally(hosts.close);
  return 'lost' in seen ? [] : Object.values(seen.facts.hosts).map((host) => ({ node, host }));
}

/** Returns a run that reads and changes these hosts. */
export function withHosts(run: BootstrapRunContext, hosts: Connections): BootstrapRunContext {
  const { context, log, request } = run;
  const options = { context, hosts, log, printer: request.printer, stopping: request.shouldStop, mayRestart: false };
  return { ...run, hosts, sideEffects: createSideEffects(options, hosts.names) };
}
