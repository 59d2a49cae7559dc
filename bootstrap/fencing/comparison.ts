// Makes sure that each fence device names the machine of the right node, as far as the device tells.
import { callNode, type Hosts } from '../../lib/host/hosts.ts';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import { knowsUuids } from '../../lib/pacemaker/fencing/power/identity.ts';
import { listFenceDevices, type FenceDevice } from '../../region/inventory/fence-devices.ts';
import type { Message } from '../../region/messages.ts';
import type { RegionContext } from '../context.ts';
import { buildFenceProbe } from './device-probe.ts';
import { findStrangersCall, recordIdentityCall } from './own-machine.ts';
import type { BootstrapRunContext } from '../request.ts';

/** Only reads. Call it for devices that have answered, so that a wrong password does not lock their account. */
export async function findStrangers(
  context: RegionContext,
  hosts: Hosts,
  { nodes, devices }: Readonly<{ nodes: readonly string[]; devices: readonly FenceDevice[] }>,
): Promise<Message[]> {
  const probes = buildFenceProbe(context, devices.filter(knowsUuids));
  if (probes.length === 0) return [];
  const ask = async (host: string): Promise<Message[]> => {
    const strangers = await callNode(hosts, { on: host, seconds: Infinity }, findStrangersCall, { node: host, probes });
    return strangers.map(({ device, machine }) => {
      const problem = `would switch "${machine}", which has another UUID than this host`;
      return { code: 'FENCING_MACHINE_WRONG', host, device, problem };
    });
  };
  return (await Promise.all(nodes.map(ask))).flat();
}

/** A node that cannot compare leaves no record, which the status then reports. */
export async function recordComparisons({ context: { spec }, hosts, request }: BootstrapRunContext): Promise<void> {
  if (!listFenceDevices(spec).some(knowsUuids)) return;
  const resource = spec.cluster.resources.postgresql;
  const compare = async (on: string): Promise<void> => {
    try {
      await callNode(hosts, { on, seconds: 300 }, recordIdentityCall, { resource });
    } catch (error) {
      if (!(error instanceof OperationalError)) throw error;
      request.printer.hint(`${on} has not compared its machine with the fence device: ${error.message}`);
    }
  };
  await Promise.all(spec.nodes.map(({ name }) => compare(name)));
}
