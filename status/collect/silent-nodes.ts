// Finds nodes and PostgreSQL servers that do not answer, although Pacemaker still lists them as running. Pacemaker
// detects such a failure only at the next monitor, or when Corosync's token timeout expires.
import type { Exec } from '../../lib/host/processes/exec.ts';
import { getOwn } from '../../lib/own-property.ts';
import { probePostmaster } from '../../lib/postgres/client/ssl-probe.ts';
import { corosyncLinksArgv, parseUnreachableNodes } from '../../lib/pacemaker/corosync/links.ts';
import { findPrimaryNode, type View } from '../../lib/pacemaker/cib/region-view.ts';
import { repeatIfBusy } from './fair-limit.ts';

/**
 * The time after which a node or a server counts as unresponsive, in ms. With this limit, `cfha status` answers within
 * two seconds.
 */
export const answerLimitMs = 1500;

/** Returns a map from the name of each unresponsive node to the reason; empty if all answer, or in maintenance mode. */
export async function findUnresponsiveNodes(view: View, exec: Exec): Promise<Readonly<Record<string, string>>> {
  if (view.maintenance) return {};
  const [links, primary] = await Promise.all([
    exec({ argv: corosyncLinksArgv, timeoutMs: answerLimitMs }),
    probePrimary(view),
  ]);
  const unreachable = parseUnreachableNodes(links);
  const nodes = view.nodes.filter(({ online, corosyncId = '' }) => online && unreachable.includes(corosyncId));
  return { ...primary, ...Object.fromEntries(nodes.map(({ name }) => [name, 'the node is not reachable'])) };
}

/**
 * Probes the primary at the address to which its standbys connect. The primary's port might be closed or filtered at
 * other addresses.
 */
async function probePrimary(view: View): Promise<Readonly<Record<string, string>>> {
  const { vip, parameters } = view;
  const primary = findPrimaryNode(view);
  if (primary === undefined || vip?.on !== primary.name || vip.address !== parameters['master_ip']) return {};
  const port = Number(parameters['pgport'] ?? 5432);
  const answer = await repeatIfBusy(
    () => probePostmaster({ host: vip.address, port }, answerLimitMs),
    (one) => one === 'ETIMEDOUT',
  );
  return answer === 'answers' ? {} : { [primary.name]: getOwn(reasonsByErrorCode, answer) ?? answer };
}

const reasonsByErrorCode: Readonly<Record<string, string>> = {
  ETIMEDOUT: `no answer within ${answerLimitMs / 1000} s`,
  ECONNREFUSED: 'no server listens',
  EHOSTUNREACH: 'the node is not reachable',
  ECONNRESET: 'the connection was reset',
};
