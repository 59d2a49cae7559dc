// The files on this node that a fence device depends on: its agent and its secrets.
import { readTextIfSmall } from '../../../lib/host/files/bounded-read.ts';
import { limits } from '../../../lib/limits.ts';
import { hiddenValue, listHiddenOptions } from '../../../lib/pacemaker/fencing/agent-call.ts';
import { getAgentName, listFenceSecrets, type Device } from '../../../lib/pacemaker/fencing/device.ts';

export const locateAgent = (device: Device): string => `/usr/sbin/${getAgentName(device)}`;

/** Returns the first line; undefined if the file cannot be read, as by a caller who is not root. */
function readSecret(path: string): string | undefined {
  return readTextIfSmall(path, limits.fenceSecret.max)?.split('\n')[0]?.trimEnd();
}

/** Returns the device with those options of cibsecret that can be read, and every secret that its agent might print. */
export function revealSecrets(hidden: Device): { device: Device; secrets: readonly string[] } {
  const revealed = new Map<string, string>();
  for (const { name, path } of listHiddenOptions(hidden)) revealed.set(name, readSecret(path) ?? hiddenValue);
  const device = { ...hidden, attributes: { ...hidden.attributes, ...Object.fromEntries(revealed) } };
  const password = readBootstrapPassword(device);
  return { device, secrets: [...listFenceSecrets([device]), ...revealed.values(), password].filter(Boolean) };
}

/** Returns the password that bootstrap has put beside its `password_script`; empty for another script. */
function readBootstrapPassword({ attributes: { password_script: script = '' } }: Device): string {
  const [, stem] = /^(\/etc\/cfha\/[^/]+)-password$/.exec(script) ?? [];
  return (stem && readSecret(`${stem}.password`)) ?? '';
}
