// Asks other hosts of the clients' network for a sign of life. The question is ARP or neighbour discovery, which no
// firewall drops.
import { createSocket } from 'node:dgram';
import * as z from 'zod';
import { findAddressFamily, isAddress, isInNetwork, parseAddressRange } from '../../../lib/host/network/address.ts';
import type { Exec } from '../../../lib/host/processes/exec.ts';
import { queryIp, runNetworkProgram, type Device } from './devices.ts';

/** Corosync's port, which the firewalls between nodes admit. Corosync does not listen at a virtual IP. */
const knockPort = 5405;
export const answerWaitMs = 400;
export const maxNeighbours = 8;

/** Sends an empty datagram. Returns true if the host has answered that the port is closed. */
export function knock(address: string): Promise<boolean> {
  const socket = createSocket(findAddressFamily(address) === 'ipv6' ? 'udp6' : 'udp4');
  const { promise, resolve } = Promise.withResolvers<boolean>();
  const limit = setTimeout(() => resolve(false), answerWaitMs);
  socket.on('error', ({ code }: NodeJS.ErrnoException) => resolve(code === 'ECONNREFUSED'));
  socket.on('connect', () => socket.send(''));
  socket.connect(knockPort, address);
  return promise.finally(() => {
    clearTimeout(limit);
    socket.close();
  });
}

const entrySchema = z.object({ dst: z.string(), state: z.array(z.string()).default([]) });
const routeSchema = z.object({ gateway: z.string().optional() });

const selectFamily = ({ network }: Device): string => (parseAddressRange(network)?.family === 'ipv6' ? '-6' : '-4');

async function listNeighbours(device: Device, states: readonly string[], exec: Exec): Promise<readonly string[]> {
  const entries = await queryIp([selectFamily(device), 'neighbour', 'show', 'dev', device.name], entrySchema, exec);
  return states.flatMap((wanted) => entries.filter(({ state }) => state.includes(wanted)).map(({ dst }) => dst));
}

type Choice = { readonly also: readonly string[]; readonly except: readonly string[] };

/**
 * Makes the kernel ask the gateways and some known hosts now, although it has their link addresses. Returns the hosts.
 */
export async function askNeighbours(device: Device, { also, except }: Choice, exec: Exec): Promise<readonly string[]> {
  const [known, routes] = await Promise.all([
    // An entry in the state PROBE may lose its link address at any moment, and `ip` then refuses the change.
    listNeighbours(device, ['REACHABLE', 'DELAY', 'STALE'], exec),
    queryIp([selectFamily(device), 'route', 'show', 'dev', device.name], routeSchema, exec),
  ]);
  const near = [...also, ...known].filter((one) => isInNetwork(one, device.network));
  const hosts = [...new Set([...routes.flatMap(({ gateway }) => gateway ?? []), ...near])]
    .filter((one) => isAddress(one) && !except.includes(one) && !device.addresses.includes(one))
    .slice(0, maxNeighbours);
  for (const host of hosts.filter((one) => !known.includes(one))) void knock(host);
  const lines = hosts
    .filter((one) => known.includes(one))
    .map((one) => `neighbour change ${one} dev ${device.name} nud probe\n`);
  if (lines.length > 0) await runNetworkProgram(['ip', '-batch', '-'], exec, lines.join(''));
  return hosts;
}

export async function hasAnyAnswered(device: Device, hosts: readonly string[], exec: Exec): Promise<boolean> {
  return (await listNeighbours(device, ['REACHABLE'], exec)).some((one) => hosts.includes(one));
}
