// The files on this node that a fence device depends on: its agent and its secrets.
import { readFile } from 'node:fs/promises';
import { listFenceSecrets } from '../../lib/pacemaker/fencing/device.ts';
import type { PlacedDevice } from '../../lib/pacemaker/fencing/setup.ts';

export type Device = Pick<PlacedDevice, 'id' | 'agent' | 'attributes'>;

export const locateAgent = ({ agent }: Device): string => `/usr/sbin/${agent.replace('stonith:', '')}`;

/** Returns undefined if the file is missing, or if the caller is not root. */
async function readSecret(path: string): Promise<string | undefined> {
  try {
    return (await readFile(path, 'utf8')).trimEnd();
  } catch (error) {
    if (['ENOENT', 'EACCES'].includes((error as NodeJS.ErrnoException).code ?? '')) return undefined;
    throw error;
  }
}

/** Returns the device with the options that cibsecret hides, and every secret that its agent might print. */
export async function revealSecrets(hidden: Device): Promise<{ device: Device; secrets: readonly string[] }> {
  const revealed: Record<string, string> = {};
  for (const [name, value] of Object.entries(hidden.attributes))
    if (value === 'lrm://')
      revealed[name] = (await readSecret(`/var/lib/pacemaker/lrm/secrets/${hidden.id}/${name}`)) ?? '';
  const device = { ...hidden, attributes: { ...hidden.attributes, ...revealed } };
  const password = await readBootstrapPassword(device);
  return { device, secrets: [...listFenceSecrets([device]), ...Object.values(revealed), password].filter(Boolean) };
}

/** Returns the password that bootstrap has put beside its `password_script`; empty for another script. */
async function readBootstrapPassword({ attributes: { password_script: script = '' } }: Device): Promise<string> {
  const [, stem] = /^(\/etc\/cfha\/[^/]+)-password$/.exec(script) ?? [];
  return (stem && (await readSecret(`${stem}.password`))) ?? '';
}
