// Whether the servers reach each other. A standby streams even if a firewall closes its own port. Pure.
import { getOwn } from '../../../lib/own-property.ts';
import { findPrimaryNode, type NodeView, type View } from '../../../lib/pacemaker/cib/region-view.ts';
import { readTopic, type Measurements } from '../../facts/topic.ts';
import { reachTopic } from '../../facts/topics/network.ts';
import { compareWithPrimary } from './fitness.ts';

export const findUnreachableStandbys = compareWithPrimary(reachTopic, ({ node, port, silent }, primary) => {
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
    const reading = readTopic(measurements, from, reachTopic);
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
