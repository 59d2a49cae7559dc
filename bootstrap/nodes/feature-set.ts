// Keeps a node out whose Pacemaker is older than that of the cluster. Corosync would count its vote, but Pacemaker
// there discards a CIB with a later feature set (lib/cib/cib_utils.c), and the others reject the node
// (daemons/controld/controld_join_dc.c).
import type { Hosts } from '../../lib/host/hosts.ts';
import { isEarlierVersion } from '../../lib/pacemaker/dialect.ts';
import type { RegionContext } from '../context.ts';
import { findClusterFacts, type Facts } from '../look/facts.ts';
import type { Message } from '../../region/messages.ts';
import { blockIf } from './obstacles.ts';

/** Checks each machine that joins the cluster, or replaces a lost node. The survey reports those without facts. */
export async function checkNewMachines(
  { joining = [], replaced }: RegionContext,
  hosts: Pick<Hosts, 'run'>,
  facts: Facts,
): Promise<Message[]> {
  const needed = findClusterFacts(facts)?.featureSet;
  const machines = Object.keys(facts.hosts).filter((name) => name === replaced || joining.includes(name));
  return (await Promise.all(machines.map((name) => checkFeatureSet(hosts, name, needed)))).flat();
}

export async function checkFeatureSet(hosts: Pick<Hosts, 'run'>, node: string, needed = '0'): Promise<Message[]> {
  const { stdout, stderr, failure } = await hosts.run(node, { argv: ['pacemakerd', '--features'], timeoutMs: 60_000 });
  const found = /Supporting v([\d.]+)/.exec(stdout)?.[1];
  const remedy = `Install the Pacemaker of the other nodes on ${node}, or a later one.`;
  if (found === undefined)
    return blockIf(
      true,
      `pacemakerd --features on ${node} names no feature set (${failure ?? (stderr.trim() || 'no error')})`,
      remedy,
    );
  return blockIf(
    isEarlierVersion(found, needed.split('.').map(Number)),
    `Pacemaker on ${node} has the feature set ${found}, and the cluster needs ${needed}`,
    remedy,
  );
}
