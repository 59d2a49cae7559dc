// Asks a fence device for the power state of a node, through the real fence agent.
import type { Argv, Exec } from '../../lib/host/processes/exec.ts';
import { runInOwnUnitArgv } from '../../lib/host/processes/systemd.ts';
import { formatFenceOptions, listNodePlugs, reportsState, usesDisk } from '../../lib/pacemaker/fencing/device.ts';
import { summariseAgentError } from '../../lib/pacemaker/fencing/agent-error.ts';
import { locateAgent, revealSecrets, type Device } from './device-files.ts';

/** A query of one plug of a node at one fence device. */
export type PowerQuery = { readonly device: Device; readonly node: string; readonly plug: string };

export type PowerAnswer = { readonly power?: 'on' | 'off'; readonly problem?: string };

/** `directory`: where the agent may write its temporary files. `argv`: a program that takes the agent's place. */
export type QueryOptions = { readonly seconds: number; readonly directory?: string; readonly argv?: Argv };

export function listPowerQueries(devices: readonly Device[], nodes: readonly string[]): readonly PowerQuery[] {
  return devices
    .filter(reportsState)
    .flatMap((device) => nodes.flatMap((node) => listNodePlugs(device, node).map((plug) => ({ device, node, plug }))));
}

/** Returns the power state of a node, or why the query has failed. */
export async function queryPower(query: PowerQuery, exec: Exec, options: QueryOptions): Promise<PowerAnswer> {
  const { device, secrets } = await revealSecrets(query.device);
  const { seconds, directory = '/run', argv = buildAgentArgv(device, seconds) } = options;
  const { code, stderr, failure } = await exec({
    argv,
    env: { TMPDIR: directory, HOME: '/root' },
    input: formatFenceOptions(device, query.plug, 'status'),
    timeoutMs: seconds * 1000,
  });
  if (code === 0) return { power: 'on' };
  if (code === 2) return { power: 'off' };
  const cause = failure ?? summariseAgentError(stderr, secrets) ?? `exit code ${String(code)}`;
  return { problem: `${device.agent.replace('stonith:', '')}: ${cause}` };
}

/** An agent that opens a disk or a channel to the hypervisor runs in a unit of its own, because the watcher's sandbox has neither. */
function buildAgentArgv(device: Device, seconds: number): Argv {
  const argv = [locateAgent(device)] as const;
  return usesDisk(device) || /:fence_(virt|xvm|zvm)$/.test(device.agent) ? runInOwnUnitArgv(argv, seconds) : argv;
}
