// Asks each fence device for the power state of each node, as root on a node.
import { z } from 'zod';
import { maskSecrets } from '../../../lib/host/log.ts';
import type { Exec } from '../../../lib/host/processes/exec.ts';
import { formatAgentInput, listHiddenOptions, powerOffExitCode } from '../../../lib/pacemaker/fencing/agent-call.ts';
import { getAgentName, type PowerQuery } from '../../../lib/pacemaker/fencing/device.ts';
import { revealSecrets } from '../../../status/collect/fencing/device-files.ts';
import { reportTest, valuesSchema, type ConnectionTest } from './programs.ts';

export const powerQuerySeconds = 60;

export const powerQuerySchema: z.ZodType<PowerQuery> = z.object({
  device: z.object({ id: z.string(), agent: z.string(), attributes: valuesSchema, pacemaker: z.string().optional() }),
  node: z.string(),
  plug: z.string(),
});

/**
 * Returns the results in the order of the queries. Some devices admit only one session, so the queries to one address
 * follow each other, and so do all that name no address.
 */
export function readPowerStates(exec: Exec, queries: readonly PowerQuery[]): Promise<readonly ConnectionTest[]> {
  const latest = new Map<string | undefined, Promise<unknown>>();
  const tests = queries.map((query) => {
    const address = query.device.attributes['ip'] ?? query.device.attributes['ipaddr'];
    const problem = Promise.resolve(latest.get(address)).then(() => findPowerProblem(exec, query));
    latest.set(address, problem);
    return problem.then((found) => reportTest(query.node, found));
  });
  return Promise.all(tests);
}

/** The options that cibsecret hides never leave the node. */
async function findPowerProblem(exec: Exec, query: PowerQuery): Promise<string | undefined> {
  const { device, secrets } = revealSecrets(query.device);
  const [unread] = listHiddenOptions(device);
  if (unread !== undefined) return `${unread.path} cannot be read`;
  const agent = getAgentName(device);
  // timeout(1) also ends the programs that the agent has started.
  const { code, stdout, stderr, failure } = await exec({
    argv: ['timeout', '-k', '1', String(powerQuerySeconds), agent],
    input: formatAgentInput({ ...query, device, action: 'status' }),
  });
  if (code === 0) return undefined;
  if (code === powerOffExitCode) return `the device reports ${query.plug} as off`;
  const lines = maskSecrets(`${stdout}\n${stderr}`, secrets).split('\n');
  const last = lines.findLast((line) => line !== '' && !line.includes("Please use '-h'")) ?? '';
  return `${agent} ${failure ?? `exited with code ${String(code)}`} for ${query.plug}: ${last}`;
}
