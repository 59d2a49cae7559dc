// The region while its nodes change: it has the nodes of the region file and those that have yet to leave. All of them
// can reach and fence each other.
import { isAddress } from '../../lib/host/network/address.ts';
import { getOwn } from '../../lib/own-property.ts';
import { findMachine } from '../../lib/pacemaker/fencing/device.ts';
import { parseReaders } from '../../lib/pacemaker/node-roles.ts';
import { buildRegionContext, type RegionContext } from '../context.ts';
import { singleDeviceName } from '../../region/inventory/fence-devices.ts';
import type { Node, RegionSpec } from '../../region/file/schema.ts';
import { findByName, isPresent, listJoiningNodes, type NodeChange } from './change.ts';

export function buildInterimContext(context: RegionContext, change: NodeChange): RegionContext {
  const { wanted, region, leavers } = change;
  const nodes = [...wanted.nodes, ...leavers.map((node) => addPresentRole(node, change))];
  const former = region.corosync.nodes
    .filter(({ name, address }) => isAddress(address) && isPresent(region, name))
    .map(({ name, address, second }) => ({ name, address, second_address: second, routes: [] }));
  const fencing = addLeaversToFencing(change, context.layout.pacemakerVersion);
  const spec = { ...wanted, nodes, admittedNodes: [...nodes, ...former], fencing };
  const first = findByName(nodes, region.primary ?? '') ?? context.layout.first;
  const layout = { ...context.layout, first, others: nodes.filter((node) => node !== first) };
  const { firewallFiles, accessFile } = buildRegionContext({ ...context, spec, layout });
  return { ...context, spec, layout, firewallFiles, accessFile, joining: listJoiningNodes(change) };
}

function addPresentRole(node: Node, { wanted, region }: NodeChange): Node {
  const readers = parseReaders(getOwn(region.configuration.resources, wanted.cluster.resources.postgresql)?.meta);
  const reader = readers.get(node.name.toLowerCase());
  return reader === undefined ? node : { ...node, role: 'reader', replay_delay: reader.delaySeconds || undefined };
}

function addLeaversToFencing(
  { wanted, region, leavers }: NodeChange,
  pacemaker: string | undefined,
): RegionSpec['fencing'] {
  const { hosts, devices } = wanted.fencing;
  const findMachines = (id: string): Record<string, string> => {
    const device = getOwn(region.configuration.resources, id);
    return Object.fromEntries(
      leavers.flatMap(({ name }) => {
        const machine = device && findMachine({ ...device, pacemaker }, name);
        return machine !== undefined && isPresent(region, name) ? [[name, machine]] : [];
      }),
    );
  };
  return {
    ...wanted.fencing,
    hosts: hosts && { ...hosts, ...findMachines(singleDeviceName) },
    devices: devices?.map((device) => ({
      ...device,
      hosts: device.hosts && { ...device.hosts, ...findMachines(device.name) },
      nodes: device.nodes && [...device.nodes, ...Object.keys(findMachines(device.name))],
    })),
  };
}
