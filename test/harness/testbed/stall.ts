// Short stalls of a node, during which all its packets are dropped.
import { groupsOf } from './host/cgroups.ts';
import type { Layout } from './layout.ts';
import { must } from './processes.ts';

/** `stun`: the node's processes stand still too, like those of a virtual machine during a snapshot. */
export type Stall = Readonly<{ kind: 'cable' | 'stun'; seconds: number }>;

const stallScript = `switch=$1 node=$2 freezer=$3
began=$(date +%s%3N)
ip -n "$switch" link set "$node" nomaster
echo "$4" >"$freezer"
sleep "$5"
echo 0 >"$freezer"
ip -n "$switch" link set "$node" master br0
echo $(($(date +%s%3N) - began))`;

/**
 * Stalls a node, and returns the seconds that the stall has really lasted. A high priority keeps that time exact on a
 * busy machine.
 */
export async function stallNode(layout: Layout, node: string, { kind, seconds }: Stall): Promise<number> {
  const freezer = `${groupsOf(layout, node)[0]}/cgroup.freeze`;
  const words = [layout.netns('switch'), node, freezer, kind === 'stun' ? '1' : '0', String(seconds)];
  return Number(await must('nice', ['-n', '-39', 'sh', '-euc', stallScript, 'stall', ...words])) / 1000;
}
