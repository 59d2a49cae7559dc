// The files that keep the secrets of a fence device out of the CIB.
import { createHash, scryptSync } from 'node:crypto';
import { getOwn } from '../../lib/own-property.ts';
import { locateHiddenOption } from '../../lib/pacemaker/fencing/agent-call.ts';
import { fencePasswordPath, fencePasswordScriptPath, type FenceDevice } from './fence-devices.ts';
import type { Passwords } from '../file/passwords.ts';

type SecretFile = Readonly<
  Record<'path' | 'mode' | 'owner' | 'content' | 'description', string> & { folderMode?: string }
>;

export function listFenceSecretFiles(device: FenceDevice, { fencing, fenceOptions }: Passwords): readonly SecretFile[] {
  const options = Object.entries(getOwn(fenceOptions, device.name) ?? {});
  return [
    ...(device.hasPassword ? listPasswordFiles(device, getOwn(fencing, device.name) ?? '') : []),
    ...options.flatMap(([option, value]) => listOptionFiles(locateHiddenOption(device.name, option), value)),
  ];
}

function listPasswordFiles(device: FenceDevice, password: string): readonly SecretFile[] {
  const path = fencePasswordPath(device);
  return [
    { path, mode: '0600', owner: 'root', content: `${password}\n`, description: 'the fence device’s password' },
    {
      path: fencePasswordScriptPath(device),
      mode: '0700',
      owner: 'root',
      content: `#!/bin/sh\nexec cat ${path}\n`,
      description: 'the script that prints the fence device’s password',
    },
  ];
}

/** The two files that cibsecret(8) would write. They belong to hacluster, who owns the folders above them on EL. */
function listOptionFiles(path: string, value: string): readonly SecretFile[] {
  const access = { mode: '0600', owner: 'hacluster', folderMode: '0700' };
  const checksum = createHash('md5').update(value).digest('hex');
  return [
    { ...access, path, content: `${value}\n`, description: 'a secret option of the fence device' },
    { ...access, path: `${path}.sign`, content: `${checksum}\n`, description: 'the checksum of that option' },
  ];
}

/** The digest is short and slow to compute, because many may read it in the CIB. */
export function digestSecrets(secrets: Readonly<Record<string, string>>, salt: string): string {
  const sorted = Object.entries(secrets).toSorted(([a], [b]) => (a < b ? -1 : 1));
  return scryptSync(JSON.stringify(sorted), salt, 4).toString('hex');
}
