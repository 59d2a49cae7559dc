// The files on this node that a fence device depends on: its agent and its secrets.
import { readFile } from 'node:fs/promises';
import { hiddenValue, listHiddenOptions } from '../../lib/pacemaker/fencing/agent-call.ts';
import { getAgentName, listFenceSecrets, type Device } from '../../lib/pacemaker/fencing/device.ts';

export const locateAgent = (device: Device): string => `/usr/sbin/${getAgentName(device)}`;

/** Returns the first line; undefined if the file is missing, or if the caller is not root. */
async function readSecret(path: string): Promise<string | undefined> {
  try {
    return (await readFile(path, 'utf8')).split('\n')[0]?.trimEnd();
  } catch (error) {
    if (['ENOENT', 'EACCES'].includes((error as NodeJS.ErrnoException).code ?? '')) return undefined;
    throw error;
  }
}

/** Returns the device with those options of cibsecret that can be read, and every secret that its agent might print. */
export async function revealSecrets(hidden: Device): Promise<{ device: Device; secrets: readonly string[] }> {
  const revealed = new Map<string, string>();
  for (const { name, path } of listHiddenOptions(hidden)) revealed.set(name, (await readSecret(path)) ?? hiddenValue);
  const device = { ...hidden, attributes: { ...hidden.attributes, ...Object.fromEntries(revealed) } };
  const password = await readBootstrapPassword(device);
  return { device, secrets: [...listFenceSecrets([device]), ...revealed.values(), password].filter(Boolean) };
}

/** Returns the password that bootstrap has put beside its `password_script`; empty for another script. */
async function readBootstrapPassword({ attributes: { password_script: script = '' } }: Device): Promise<string> {
  const [, stem] = /^(\/etc\/cfha\/[^/]+)-password$/.exec(script) ?? [];
  return (stem && (await readSecret(`${stem}.password`))) ?? '';
}
