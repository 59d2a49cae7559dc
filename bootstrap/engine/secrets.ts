// Lists the secrets of a run, so that its output and its log can mask them.
import { listFenceSecrets } from '../../lib/pacemaker/fencing/device.ts';
import type { RegionContext } from '../context.ts';
import { listFenceDevices } from '../../region/inventory/fence-devices.ts';
import { listPasswords } from '../../region/file/passwords.ts';

/** Returns the passwords, SCRAM verifiers and secret options of fence devices. */
export function listSecrets({ spec, passwords, hacluster, verifiers }: RegionContext): string[] {
  const secretOptions = listFenceSecrets(listFenceDevices(spec).map(({ options }) => ({ attributes: options })));
  return [...listPasswords(passwords), hacluster, ...Object.values(verifiers), ...secretOptions];
}
