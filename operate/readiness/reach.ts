// Whether the servers of the other nodes answer over the network. A standby streams even if a firewall closes its own port.
import * as z from 'zod';
import { readText } from '../../lib/host/files/disk.ts';
import { getOwn } from '../../lib/own-property.ts';
import { findPrimaryNode, type NodeView, type View } from '../../lib/pacemaker/cib/region-view.ts';
import { parseCorosyncConf } from '../../lib/pacemaker/corosync/conf.ts';
import { isSameNode } from '../../lib/pacemaker/node-name.ts';
import { probePostmaster } from '../../lib/postgres/client/ssl-probe.ts';
import { recordOf } from '../../lib/record-schema.ts';
import type { MeasureContext, Measurer } from '../measurements/measurer.ts';
import { readTopic, type Measurements, type Topic } from '../measurements/topic.ts';
import { readAgentParameters } from '../status/agent-parameters.ts';
import { compareWithPrimary } from './server/problems.ts';

/** `silent`: the socket's error for each node that does not answer. */
const schema = z.object({ port: z.number(), silent: recordOf(z.string()) });
type Reach = z.infer<typeof schema>;
const topic: Topic<Reach> = { name: 'reach', subject: 'the ports of the other nodes', schema };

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

export const reachMeasurer: Measurer<Reach> = { topic, intervalMs: 5000, limitMs: 2 * probeLimitMs, measure };

export const findUnreachableStandbys = compareWithPrimary(topic, ({ node, port, silent }, primary) => {
  const error = getOwn(primary.silent, node);
  // If the primary does not answer at its node's address either, the cluster's network is not meant for PostgreSQL.
  if (error === undefined || getOwn(silent, primary.node) !== undefined) return [];
  const says = `no: ${primary.node} does not reach the server on ${node} at port ${port} (${error})`;
  const todo = `open port ${port} in the firewall of ${node}. If it is open, the server hangs: cfha explain --on ${node}`;
  return [{ code: 'SERVER_SILENT', node, says, todo }];
});

/** True if the standby's packets do not arrive at the primary's port, although the opposite direction works. */
export function isCutOffFromPrimary(view: View, standby: NodeView, measurements: Measurements | undefined): boolean {
  const readAnswer = (from: NodeView, { name }: NodeView): string => {
    const reading = readTopic(measurements, from, topic);
    return 'value' in reading ? (getOwn(reading.value.silent, name) ?? 'answers') : 'unknown';
  };
  const primary = findPrimaryNode(view);
  if (primary === undefined) return false;
  return /TIMEDOUT|UNREACH|EACCES/.test(readAnswer(standby, primary)) && readAnswer(primary, standby) === 'answers';
}

/** True if standbys run, and none of them reaches the primary's port. */
export function isPrimaryCutOff(view: View, measurements: Measurements | undefined): boolean {
  const standbys = view.nodes.filter(
    ({ online, role, pendingOperation }) => online && role === 'Unpromoted' && pendingOperation === undefined,
  );
  return standbys.length > 0 && standbys.every((node) => isCutOffFromPrimary(view, node, measurements));
}
