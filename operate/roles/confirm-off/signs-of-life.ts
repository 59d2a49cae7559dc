// Looks for signs that an absent node still runs. Silence proves nothing: a node behind a cut cable shows no sign
// either.
import { readText } from '../../../lib/host/files/disk.ts';
import { probePort } from '../../../lib/host/network/port-probe.ts';
import type { Exec } from '../../../lib/host/processes/exec.ts';
import { findNode, findPrimaryNode, type NodeView, type View } from '../../../lib/pacemaker/cib/region-view.ts';
import { parseCorosyncConf } from '../../../lib/pacemaker/corosync/conf.ts';
import { corosyncLinksArgv, parseConnectedNodes } from '../../../lib/pacemaker/corosync/links.ts';
import { isSameNode } from '../../../lib/pacemaker/node-name.ts';
import { queryPower } from './power-query.ts';
import { usesDisk, listPowerQueries } from '../../../lib/pacemaker/fencing/device.ts';

/** `answers`: what the node itself has answered. `poweredOn`: the fence devices that report it as on. */
export type SignsOfLife = { readonly answers: readonly string[]; readonly poweredOn: readonly string[] };

const probeSeconds = 3;
/** Clients wait meanwhile, and the device is usually unreachable. */
const deviceSeconds = 10;
const sshAndPcsdPorts = [22, 2224];

export const readPostgresPort = ({ parameters }: View): number => Number(parameters['pgport'] ?? 5432);

/** Returns the node's addresses in Corosync's networks, or else its name. */
export function listNodeAddresses(name: string): readonly string[] {
  const { nodes } = parseCorosyncConf(readText('/etc/corosync/corosync.conf') ?? '');
  const node = nodes.find((one) => isSameNode(one.name, name));
  return node === undefined ? [name] : [node.address, node.second ?? []].flat();
}

export async function lookForSignsOfLife(view: View, node: NodeView, exec: Exec): Promise<SignsOfLife> {
  const hosts = [...new Set([...listNodeAddresses(node.name), node.name, ...listAbandonedVip(view)])];
  const ports = [readPostgresPort(view), ...sshAndPcsdPorts];
  const [poweredOn, ...answers] = await Promise.all([
    askDevices(view, node, exec),
    askCorosync(node, exec),
    ...hosts.map((host) => probeHost(host, ports, exec)),
  ]);
  return { poweredOn, answers: answers.flat() };
}

/** Returns the virtual IP if only an absent node can have it. */
function listAbandonedVip(view: View): readonly string[] {
  const { vip } = view;
  if (vip === undefined || findPrimaryNode(view) !== undefined) return [];
  return findNode(view, vip.on ?? '')?.online === true ? [] : [vip.address];
}

/** A refused connection is a sign too, because a machine without power refuses nothing. */
export async function probeHost(host: string, ports: readonly number[], exec: Exec): Promise<readonly string[]> {
  const [ping, ...answers] = await Promise.all([
    exec({ argv: ['ping', '-n', '-c1', `-w${probeSeconds}`, '--', host], timeoutMs: (probeSeconds + 1) * 1000 }),
    ...ports.map((port) => probePort({ host, port }, probeSeconds * 1000)),
  ]);
  const answering = ports.filter((_, n) => answers[n] !== 'silent');
  if (answering.length > 0) return [`${host} answers on port ${answering.join(', ')}`];
  return ping.code === 0 ? [`${host} answers a ping`] : [];
}

async function askCorosync({ corosyncId = '' }: NodeView, exec: Exec): Promise<readonly string[]> {
  const links = await exec({ argv: corosyncLinksArgv, timeoutMs: probeSeconds * 1000 });
  return parseConnectedNodes(links).includes(corosyncId) ? ['its Corosync is connected'] : [];
}

async function askDevices({ fenceSetup }: View, { name }: NodeView, exec: Exec): Promise<readonly string[]> {
  const queries = listPowerQueries(
    fenceSetup.devices.filter((device) => !usesDisk(device)),
    [name],
  );
  const answers = await Promise.all(queries.map((query) => queryPower(query, exec, { seconds: deviceSeconds })));
  return [...new Set(queries.filter((_, n) => answers[n]?.power === 'on').map(({ device }) => device.id))];
}
