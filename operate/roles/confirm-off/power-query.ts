// Asks a fence device for the power state of a node, through the real fence agent.
import type { Argv, Exec, Result } from '../../../lib/host/processes/exec.ts';
import { runInOwnUnitArgv } from '../../../lib/host/processes/systemd.ts';
import { formatAgentInput, listHiddenOptions, powerOffExitCode } from '../../../lib/pacemaker/fencing/agent-call.ts';
import { getAgentName, usesDisk, type Device, type PowerQuery } from '../../../lib/pacemaker/fencing/device.ts';
import { summariseAgentError } from '../../../lib/pacemaker/fencing/agent-error.ts';
import { locateAgent, revealSecrets } from '../../../status/collect/fencing/device-files.ts';

export type PowerAnswer = { readonly power?: 'on' | 'off'; readonly problem?: string };

/** `directory`: where the agent may write its temporary files. `argv`: a program that takes the agent's place. */
export type QueryOptions = { readonly seconds: number; readonly directory?: string; readonly argv?: Argv };

/** Returns the power state of a node, or why the query has failed. */
export async function queryPower(query: PowerQuery, exec: Exec, options: QueryOptions): Promise<PowerAnswer> {
  const { device, secrets } = revealSecrets(query.device);
  const [unread] = listHiddenOptions(device);
  if (unread !== undefined) return { problem: `${unread.path} cannot be read` };
  const { seconds, directory = '/run', argv = buildAgentArgv(device, seconds) } = options;
  const result = await exec({
    argv,
    env: { TMPDIR: directory, HOME: '/root' },
    input: formatAgentInput({ ...query, device, action: 'status' }),
    timeoutMs: seconds * 1000,
  });
  return readAnswer(result, device, secrets);
}

function readAnswer({ code, stderr, failure }: Result, device: Device, secrets: readonly string[]): PowerAnswer {
  if (code === 0) return { power: 'on' };
  if (code === powerOffExitCode) return { power: 'off' };
  const cause = failure ?? summariseAgentError(stderr, secrets) ?? `exit code ${String(code)}`;
  return { problem: `${getAgentName(device)}: ${cause}` };
}

/**
 * An agent that opens a disk or a channel to the hypervisor runs in a unit of its own, because the watcher's sandbox
 * has neither.
 */
function buildAgentArgv(device: Device, seconds: number): Argv {
  const argv = [locateAgent(device)] as const;
  return usesDisk(device) || /:fence_(virt|xvm|zvm)$/.test(device.agent) ? runInOwnUnitArgv(argv, seconds) : argv;
}
