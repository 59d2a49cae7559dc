// Reads the fence device that global.yaml gives for the drills `fence` and `power`.
import { singleDeviceName } from '../../region/inventory/fence-devices.ts';
import { readSecrets } from '../../region/file/passwords.ts';
import type { Problem } from '../../lib/config-file/yaml-file.ts';
import type { SecretInput } from '../../lib/host/secrets/secret-input.ts';
import type { PairSpec } from '../../sites/config/schema.ts';
import type { PairFenceDevice } from './drill-parts.ts';

/**
 * Returns the fence device with its password; `device` is undefined if global.yaml configures none. A relative path of
 * the password file is resolved against `folder`.
 */
export function readFenceDevice(
  { fencing }: Pick<PairSpec, 'fencing'>,
  folder: string,
  input: SecretInput,
): { readonly device: PairFenceDevice | undefined } | { readonly problems: readonly Problem[] } {
  if (fencing === undefined) return { device: undefined };
  const { problems, passwords } = readSecrets({ fencing }, folder, input);
  if (problems.length > 0) return { problems };
  const read = passwords();
  if ('problem' in read) return { problems: [read.problem] };
  const { agent, options, hosts } = fencing;
  const password = read.fencing[singleDeviceName] ?? '';
  return { device: { agent, hosts, attributes: { ...options, ...(password === '' ? {} : { password }) } } };
}
