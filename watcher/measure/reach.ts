// Whether the servers of the other nodes, and the virtual IP, answer over the network.
import { networkInterfaces } from 'node:os';
import { readText } from '../../lib/host/files/disk.ts';
import { isSameAddress } from '../../lib/host/network/address.ts';
import { parseCorosyncConf } from '../../lib/pacemaker/corosync/conf.ts';
import { isSameNode } from '../../lib/pacemaker/node-name.ts';
import { probePostmaster } from '../../lib/postgres/client/ssl-probe.ts';
import type { ParameterValues } from '../../meta/parameters.ts';
import { reachTopic, type Reach } from '../../status/facts/topics/network.ts';
import { longRestMs, type MeasureContext, type Measurer } from '../measurer.ts';
import { readAgentParameters } from '../../status/facts/agent-parameters.ts';

/** Leaves time to repeat a lost packet twice. */
const probeLimitMs = 4000;

async function probeServers({ view, node }: MeasureContext): Promise<Reach> {
  const port = readAgentParameters(view).pgport;
  const { nodes } = parseCorosyncConf(readText('/etc/corosync/corosync.conf') ?? '');
  const running = view.nodes.filter(
    (one) => one.online && one.role !== undefined && one.pendingOperation === undefined,
  );
  const answers = await Promise.all(
    running
      .filter(({ name }) => !isSameNode(name, node))
      .map(async ({ name }) => {
        const host = nodes.find((one) => isSameNode(one.name, name))?.address ?? name;
        return [name, await probePostmaster({ host, port }, probeLimitMs)] as const;
      }),
  );
  return { port, silent: Object.fromEntries(answers.filter(([, answer]) => answer !== 'answers')) };
}

/** A balancer with direct routing needs the address on the loopback device, where no client finds it. */
function findOwnCopy(ip: string): { cidr: string; device: string } | undefined {
  return Object.entries(networkInterfaces()).flatMap(([label, all = []]) =>
    all
      .filter(({ address, internal }) => !internal && isSameAddress(address, ip))
      .map(({ cidr }) => ({ cidr: cidr ?? ip, device: label.replace(/:.*/, '') })),
  )[0];
}

/**
 * An address that only clients use may be closed to the nodes, so its silence counts only after an answer. A restart
 * refuses for a moment.
 */
function createAddressProbe(): (context: MeasureContext) => Promise<Reach['address']> {
  let hasAnswered = false;
  let last = 'answers';
  const probe = async (
    host: string,
    { pgport: port, master_ip: ofStandbys }: ParameterValues,
  ): Promise<string | undefined> => {
    const before = last;
    last = await probePostmaster({ host, port }, probeLimitMs);
    hasAnswered ||= last === 'answers';
    if (last === 'answers' || (last === 'ECONNREFUSED' && before === 'answers')) return undefined;
    return hasAnswered || isSameAddress(host, ofStandbys) ? last : undefined;
  };
  return async ({ view, node }) => {
    if (view.vip?.on === undefined || isSameNode(view.vip.on, node)) return undefined;
    const { address: ip, on: owner } = view.vip;
    return { owner, ip, copy: findOwnCopy(ip), error: await probe(ip, readAgentParameters(view)) };
  };
}

export function createReachMeasurer(): Measurer<Reach> {
  const probeAddress = createAddressProbe();
  const measure = async (context: MeasureContext): Promise<Reach> => {
    const [servers, address] = await Promise.all([probeServers(context), probeAddress(context)]);
    return { ...servers, address };
  };
  return { topic: reachTopic, intervalMs: 5000, limitMs: 2 * probeLimitMs, restMs: longRestMs, measure };
}
