// Whether the servers of the other nodes answer over the network. A standby streams even if a firewall closes its own port.
import { readText } from '../../lib/host/files/disk.ts';
import { parseCorosyncConf } from '../../lib/pacemaker/corosync/conf.ts';
import { isSameNode } from '../../lib/pacemaker/node-name.ts';
import { probePostmaster } from '../../lib/postgres/client/ssl-probe.ts';
import { reachTopic, type Reach } from '../../status/facts/topics/network.ts';
import type { MeasureContext, Measurer } from '../measurer.ts';
import { readAgentParameters } from '../../status/facts/agent-parameters.ts';

/** Leaves time to repeat a lost packet twice. */
const probeLimitMs = 4000;

async function measure({ view, node }: MeasureContext): Promise<Reach> {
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

export const reachMeasurer: Measurer<Reach> = {
  topic: reachTopic,
  intervalMs: 5000,
  limitMs: 2 * probeLimitMs,
  measure,
};
