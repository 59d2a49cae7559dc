// Builds the shell scripts with which a drill waits until a machine is off, or switches it on. The parameters `status`,
// `ownStatus` and `on` are shell commands that call a fence agent. `status` and `on` act on that machine; `ownStatus`
// queries the machine on which the script runs.
import { powerOffExitCode } from '../../lib/pacemaker/fencing/agent-call.ts';

export type PowerAction = 'on' | 'off' | 'status';

/** The time limit of each call of a fence agent. */
export const fenceAgentSeconds = 60;

/**
 * Returns a script that waits up to a minute until the fence device reports a machine as off. `map`: the name of the
 * setting that maps nodes to machines, such as `pcmk_host_map`. The script fails at once if the device reports the
 * script's own node as off. That node is evidently running, so the setting must have swapped the two machines.
 */
export function buildWaitForPowerOffScript(status: string, ownStatus: string, map: string): string {
  return `n=0
while [ $n -lt 60 ]; do
  ${status} >/dev/null 2>&1; [ $? -eq ${powerOffExitCode} ] && exit 0
  ${ownStatus} >/dev/null 2>&1; [ $? -eq ${powerOffExitCode} ] && { echo 'the fence device reports the machine of this running node as off: the machines are swapped in ${map}'; exit 1; }
  n=$((n + 1)); sleep 1
done
echo 'the fence device reports the machine as on: ${map} names another machine, or the report is wrong'; exit 1`;
}

/**
 * Returns a script that switches a machine on. The script fails if the machine is still off after a minute: some fence
 * devices wrongly report success.
 */
export function buildPowerOnScript(on: string, status: string): string {
  return `${on} 2>&1
n=0
while [ $n -lt 60 ]; do
  ${status} >/dev/null 2>&1 && exit 0
  n=$((n + 1)); sleep 1
done
echo 'the fence device reported success, but the machine is still off: switch it on by hand'; exit 1`;
}
