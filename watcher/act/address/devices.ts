// Reads and changes the network devices of this node.
import { readFileSync } from 'node:fs';
import { networkInterfaces } from 'node:os';
import * as z from 'zod';
import { isExecutableFile } from '../../../lib/host/files/disk.ts';
import {
  findAddressFamily,
  findEnclosingNetwork,
  formatUrlHost,
  isInNetwork,
  isSameAddress,
  parseAddressRange,
} from '../../../lib/host/network/address.ts';
import { listDevicesWith } from '../../../lib/host/network/own-addresses.ts';
import { OperationalError, type Argv, type Exec } from '../../../lib/host/processes/exec.ts';
import { parseJson } from '../../../lib/json.ts';
import { watcherName } from '../../../meta/watcher.ts';
import { runProgram } from '../../../operate/roles/change/programs.ts';
import { transientUnitArgv } from '../../../lib/host/processes/systemd.ts';
import { networkProgramsTopic } from '../../../status/facts/topics/network.ts';
import type { Actor } from '../../actor.ts';

/** `addresses`: those that this node has in the network. */
export type Device = { readonly name: string; readonly network: string; readonly addresses: readonly string[] };

/** Returns the device in the network of an address. Node.js lists only devices that are up and have a carrier. */
export function findDevice(address: string): Device | undefined {
  const near = Object.entries(networkInterfaces())
    .flatMap(([label, list = []]) => list.map((one) => ({ ...one, label, network: one.cidr ?? '' })))
    .filter(({ internal, network }) => !internal && isInNetwork(address, network));
  const best = near.find((one) => isSameAddress(one.address, address)) ?? near[0];
  return (
    best && { name: best.label.replace(/:.*/, ''), network: best.network, addresses: near.map((one) => one.address) }
  );
}

/** The count includes the packets that a firewall then drops. In a container, /sys may show the devices of the host. */
export function countReceivedPackets({ name }: Device): number {
  const rows = readFileSync('/proc/net/dev', 'utf8')
    .split('\n')
    .map((line) => line.trim().split(/[: ]+/));
  const packets = rows.find(([device]) => device === name)?.[2];
  if (packets === undefined) throw new OperationalError(`/proc/net/dev lacks ${name}`);
  return Number(packets);
}

/**
 * The watcher's sandbox forbids changes of the network, and an upgrade keeps its unit. So the program gets a transient
 * unit.
 */
export async function runNetworkProgram(argv: Argv, exec: Exec, input?: string): Promise<void> {
  const properties = [
    'Type=oneshot',
    'TimeoutStartSec=8',
    'DefaultDependencies=no',
    'NoNewPrivileges=yes',
    'CapabilityBoundingSet=CAP_NET_ADMIN CAP_NET_RAW',
    `SyslogIdentifier=${watcherName}`,
    ...(input === undefined ? [] : ['StandardInput=data', `StandardInputData=${btoa(input)}`]),
  ];
  await runProgram(
    transientUnitArgv(
      properties.map((one) => `--property=${one}`),
      argv,
    ),
    exec,
  );
}

/** Returns the entries that `ip` prints. */
export async function queryIp<T>(words: readonly string[], entry: z.ZodType<T>, exec: Exec): Promise<readonly T[]> {
  const { data } = z.array(entry).safeParse(parseJson(await runProgram(['ip', '-json', ...words], exec)));
  if (data === undefined) throw new OperationalError(`the output of ip ${words.join(' ')} is not understood`);
  return data;
}

const linkSchema = z.object({
  ifname: z.string(),
  addr_info: z.array(z.object({ local: z.string(), prefixlen: z.number(), secondary: z.boolean().optional() })),
});

const promotesSecondaries = (device: string): boolean =>
  ['all', device].some(
    (one) => Number(readFileSync(`/proc/sys/net/ipv4/conf/${one}/promote_secondaries`, 'utf8')) !== 0,
  );

/**
 * Unless `promote_secondaries` is set, Linux removes all addresses of an IPv4 network together with the first one.
 * Throws in that case.
 */
export async function protectOtherAddresses(address: string, exec: Exec): Promise<void> {
  for (const { ifname, addr_info: all } of await queryIp(['address', 'show'], linkSchema, exec)) {
    const first = all.filter(({ local, secondary }) => isSameAddress(local, address) && secondary !== true);
    const others = all.filter(
      ({ local, prefixlen }) => !isSameAddress(local, address) && first.some((one) => one.prefixlen === prefixlen),
    );
    const bound = others.find((one) => one.secondary === true && isInNetwork(address, `${one.local}/${one.prefixlen}`));
    if (bound !== undefined && !promotesSecondaries(ifname))
      throw new OperationalError(
        `a second copy of ${address} stays, because Linux would remove ${bound.local} too; run sysctl -w net/ipv4/conf/${ifname}/promote_secondaries=1`,
      );
  }
}

/** A load balancer with direct routing needs the address on the loopback device of each node, so that is no copy. */
export const hasCopyOf = (address: string): boolean => listDevicesWith(address).length > 0;

/** Removes the address, whatever its prefix, from every device but the loopback device. */
export async function removeAddress(address: string, exec: Exec): Promise<void> {
  for (const device of listDevicesWith(address))
    await runNetworkProgram(['ip', 'address', 'flush', 'dev', device, 'to', findEnclosingNetwork(address)], exec);
}

/**
 * A connection whose own address is gone gets no reset. A WAL receiver that was logging in to its own server would wait
 * 15 minutes.
 */
export function closeConnections(address: string, exec: Exec): Promise<void> {
  return runNetworkProgram(['ss', '--kill', '--tcp', 'src', formatUrlHost(address)], exec);
}

function locateSender(name: string): string {
  const path = ['libexec', 'lib', 'lib64'].map((one) => `/usr/${one}/heartbeat/${name}`).find(isExecutableFile);
  if (path === undefined) throw new OperationalError(`the program ${name} of resource-agents is missing`);
  return path;
}

/** Tells all neighbours that this node has the address, with the programs that IPaddr2 uses at a start. */
export function announceAddress(address: string, { name, network }: Device, exec: Exec): Promise<void> {
  const pidFile = `/run/${watcherName}-announcement.pid`;
  const argv: Argv =
    findAddressFamily(address) === 'ipv6'
      ? [locateSender('send_ua'), '-i', '200', '-c', '3', address, String(parseAddressRange(network)?.prefix), name]
      : [
          locateSender('send_arp'),
          '-i',
          '200',
          '-r',
          '3',
          '-p',
          pidFile,
          name,
          address,
          'auto',
          'not_used',
          'not_used',
        ];
  return runNetworkProgram(argv, exec);
}

const retryMs = 60_000;

/**
 * Tries `runNetworkProgram`, so that the status shows an obstacle before a cut or a copy needs it. One success is enough
 * for the life of the watcher. A failure is tried again only each minute, because each try is logged.
 */
export function createProgramTest(readClockMs: () => number): Actor {
  let last: Readonly<{ untilMs: number; outcome: Promise<void> }> | undefined;
  const act: Actor['act'] = async ({ exec }) => {
    if (last === undefined || readClockMs() >= last.untilMs)
      last = {
        untilMs: readClockMs() + retryMs,
        outcome: runNetworkProgram(['ip', '-batch', '-'], exec, 'link show dev lo\n'),
      };
    await last.outcome;
    last = { ...last, untilMs: Infinity };
  };
  return { topic: networkProgramsTopic, intervalMs: 600_000, limitMs: 30_000, act };
}
