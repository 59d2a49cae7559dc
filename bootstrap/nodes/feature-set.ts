// Keeps a node out whose Pacemaker is older than that of the cluster. Corosync would count its vote, but Pacemaker there discards a CIB with
// a later feature set (lib/cib/cib_utils.c), and the others reject the node (daemons/controld/controld_join_dc.c).
import type { Hosts } from '../../lib/host/hosts.ts';
import { isEarlierVersion } from '../../lib/pacemaker/dialect.ts';
import type { Message } from '../messages/messages.ts';
import { blockIf } from './obstacles.ts';

/** `needed`: the CIB's `crm_feature_set`. The survey reports a host without Pacemaker. */
export async function checkFeatureSet(hosts: Pick<Hosts, 'run'>, node: string, needed = '0'): Promise<Message[]> {
  const { stdout } = await hosts.run(node, { argv: ['pacemakerd', '--features'], timeoutMs: 60_000 });
  const found = /Supporting v([\d.]+)/.exec(stdout)?.[1] ?? needed;
  return blockIf(
    isEarlierVersion(found, needed.split('.').map(Number)),
    `Pacemaker on ${node} has the feature set ${found}, and the cluster needs ${needed}`,
    `Install the Pacemaker of the other nodes on ${node}, or a later one.`,
  );
}
