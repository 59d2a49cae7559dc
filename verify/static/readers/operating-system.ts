// Reads the operating system of a node, as root: its network, its clock and systemd's settings.
import { z } from 'zod';
import { exists, readText } from '../../../lib/host/files/disk.ts';
import type { User } from '../../../lib/host/identity.ts';
import type { Exec } from '../../../lib/host/processes/exec.ts';
import { recordOf } from '../../../lib/record-schema.ts';
import { getOwn } from '../../../lib/own-property.ts';
import { readInterfaces, resolveNames } from '../../../node/facts/network.ts';
import { awaitAll, listOf, readOutput, textsSchema, valuesSchema } from './programs.ts';

export const operatingSystemSchema = z.object({
  /** Whether a time service synchronises the clock; undefined if timedatectl does not report that. */
  synchronised: z.boolean().optional(),
  addresses: listOf(z.object({ device: z.string(), address: z.string() })),
  /** The IP addresses to which each node's name resolves on this node. */
  names: recordOf(textsSchema),
  /** MAC addresses by device. */
  macs: valuesSchema,
  /**
   * The values that decide whether systemd removes PostgreSQL's shared memory. `uid` is the service user's UID, and
   * `removed` is logind's RemoveIPC. The field is undefined if logind does not report RemoveIPC.
   */
  ipc: z.object({ uid: z.number(), systemUidMax: z.number(), removed: z.boolean() }).optional(),
  /** The type of container in which the node runs, such as `lxc`; undefined: the node has its own kernel. */
  container: z.string().optional(),
});

type OperatingSystem = z.infer<typeof operatingSystemSchema>;

export async function readOperatingSystem(
  exec: Exec,
  nodes: readonly string[],
  user: User | undefined,
): Promise<OperatingSystem> {
  const { interfaces, clock, container, ...rest } = await awaitAll({
    interfaces: readInterfaces(exec),
    clock: readOutput(exec, 'timedatectl', 'show', '-p', 'NTPSynchronized', '--value'),
    container: readOutput(exec, 'systemd-detect-virt', '-c'),
    names: resolveNames(exec, nodes),
    ipc: user && readRemoveIpc(exec, user),
  });
  return {
    ...rest,
    synchronised: getOwn({ yes: true, no: false }, clock),
    container: ['', 'none'].includes(container) ? undefined : container,
    addresses: interfaces.flatMap(({ device, addresses }) =>
      addresses.map(({ address, prefix }) => ({ device, address: `${address}/${prefix}` })),
    ),
    macs: Object.fromEntries(interfaces.flatMap(({ device, mac }) => (mac === undefined ? [] : [[device, mac]]))),
  };
}

async function readRemoveIpc(exec: Exec, { uid }: User): Promise<OperatingSystem['ipc']> {
  const logind = ['org.freedesktop.login1', '/org/freedesktop/login1', 'org.freedesktop.login1.Manager'];
  const said = await readOutput(exec, 'busctl', 'get-property', ...logind, 'RemoveIPC');
  const removed = getOwn({ 'b true': true, 'b false': false }, said);
  const systemUidMax = Number(/^\s*SYS_UID_MAX\s+(\d+)/m.exec(readText('/etc/login.defs') ?? '')?.[1] ?? 999);
  return removed === undefined ? undefined : { uid, systemUidMax, removed };
}

export function isJournalVolatile(): boolean {
  return exists(`/run/log/journal/${readText('/etc/machine-id')?.trim() ?? ''}/system.journal`);
}

/** Returns the .network files in use with which systemd-networkd removes the addresses and routes of other programs. */
export async function listExclusiveNetworks(exec: Exec): Promise<readonly string[]> {
  if ((await readOutput(exec, 'systemctl', 'is-active', 'systemd-networkd')) !== 'active') return [];
  const status = await readOutput(exec, 'networkctl', 'status', '--all', '--no-pager', '--full');
  const names = new Set([...status.matchAll(/^ *Network File: \/.*\/(.+)$/gm)].map(([, name = '']) => name));
  const judged = [...names].toSorted().map(async (name) => {
    const text = await readOutput(exec, 'systemd-analyze', 'cat-config', `systemd/network/${name}`);
    const last =
      text
        .replaceAll(' ', '')
        .match(/^KeepConfiguration=.*/gm)
        ?.at(-1) ?? '';
    return /=(static|yes|true|on|1)$/.test(last) ? [] : [name];
  });
  return (await Promise.all(judged)).flat();
}
