// Paths of the region-file keys that contain passwords.
import { findValueAt } from '../../lib/config-file/yaml-file.ts';

export type KeyPath = readonly (string | number)[];

export const passwordKeyPaths = {
  replication: ['postgres', 'replication', 'password'],
  owner: ['postgres', 'database', 'password'],
  source: ['postgres', 'source', 'clone', 'password'],
  dump: ['postgres', 'source', 'dump', 'password'],
  poolers: ['poolers', 'password'],
  quorum: ['quorum', 'password'],
} as const satisfies Record<string, KeyPath>;

/** `own`: the repository to which the region writes. `source`: the one from which it is restored. */
export const repositoryKeyPaths = {
  own: ['backup', 'repository'],
  source: ['postgres', 'source', 'backup', 'repository'],
} as const satisfies Record<string, KeyPath>;

export const singleDevicePasswordKeyPath: KeyPath = ['fencing', 'password'];

/** The lists in which each entry has the key `password`. */
export const passwordLists = {
  devices: ['fencing', 'devices'],
  roles: ['postgres', 'roles'],
  access: ['postgres', 'access'],
} as const satisfies Record<string, KeyPath>;

/** Returns the key path of each entry of a list. */
export function listEntryPaths(file: unknown, list: KeyPath): readonly KeyPath[] {
  const entries = findValueAt(file, list);
  return Array.isArray(entries) ? entries.map((_, index) => [...list, index]) : [];
}

export type SecretOption = Readonly<{ device: string; option: string; path: KeyPath }>;

/** Returns the entries of the key `secrets` of all fence devices. */
export function listSecretOptions(file: unknown): readonly SecretOption[] {
  return listEntryPaths(file, passwordLists.devices).flatMap((entry) => {
    const device = String(findValueAt(file, [...entry, 'name']));
    const secrets = findValueAt(file, [...entry, 'secrets']);
    const options = typeof secrets === 'object' && secrets !== null ? Object.keys(secrets) : [];
    return options.map((option) => ({ device, option, path: [...entry, 'secrets', option] }));
  });
}

/** Returns each key path at which this file may have a password. */
export function listPasswordKeyPaths(file: unknown): readonly KeyPath[] {
  const entries = Object.values(passwordLists).flatMap((list) => listEntryPaths(file, list));
  return [
    singleDevicePasswordKeyPath,
    ...entries.map((entry) => [...entry, 'password']),
    ...listSecretOptions(file).map(({ path }) => path),
    ...Object.values(passwordKeyPaths),
    ...Object.values(repositoryKeyPaths).flatMap((path) => [
      [...path, 'key'],
      [...path, 's3', 'secret_key'],
    ]),
  ];
}
