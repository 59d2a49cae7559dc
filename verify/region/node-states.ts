// Observes all nodes at the same time during a drill: each node's boot id and its own copy of the CIB.
import { timeOfDayMs } from '../../lib/host/clock.ts';
import { decodeBase64, parseScriptOutput } from '../../lib/host/processes/script-output.ts';
import { runScript, type Hosts } from '../../lib/host/hosts.ts';
import { OperationalError } from '../../lib/host/processes/exec.ts';
import { parseRegionView, type View } from '../../lib/pacemaker/cib/region-view.ts';
import type { NodeState, RegionStates } from './drill.ts';

const nodeStateScript = `echo "boot $(cat /proc/sys/kernel/random/boot_id)"
echo "cib $(timeout 5 cibadmin --query 2>/dev/null | base64 -w0)"
echo end
`;

export async function observeRegion(hosts: Hosts, resource: string): Promise<RegionStates> {
  const one = async (name: string) => [name, await observeNode(hosts, name, resource)] as const;
  return Object.fromEntries(await Promise.all(hosts.names.map(one)));
}

/** Returns the node's boot id and its CIB; undefined if the node does not answer within 6 s. */
async function observeNode(hosts: Hosts, name: string, resource: string): Promise<NodeState | undefined> {
  const result = await runScript(hosts, name, { text: nodeStateScript, seconds: 6 });
  try {
    const answer = parseScriptOutput(result);
    return { boot: answer.one('boot') ?? '', view: parseView(decodeBase64(answer.one('cib')), resource) };
  } catch (error) {
    if (error instanceof OperationalError) return undefined;
    throw error;
  }
}

function parseView(text: string | undefined, resource: string): View | undefined {
  if (text === undefined) return undefined;
  try {
    return parseRegionView({ code: 0, stdout: text, stderr: '' }, resource, timeOfDayMs());
  } catch (error) {
    if (error instanceof OperationalError) return undefined;
    throw error;
  }
}
