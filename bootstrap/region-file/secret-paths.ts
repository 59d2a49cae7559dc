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

/** Key path of the fence device's password if the region file has only one device. */
export const singleDevicePasswordKeyPath: KeyPath = ['fencing', 'password'];

/** Returns the key path of a role's password. `index`: the role's position in `postgres.roles`. */
export const buildRolePasswordKeyPath = (index: number): KeyPath => ['postgres', 'roles', index, 'password'];

/** Returns the key path of a fence device's password. `index`: the device's position in `fencing.devices`. */
export const buildDevicePasswordKeyPath = (index: number): KeyPath => ['fencing', 'devices', index, 'password'];

/** Returns the key path of the password of each rule in `postgres.access`. */
export function listAccessPasswordKeyPaths(file: unknown): readonly KeyPath[] {
  const rules = findValueAt(file, ['postgres', 'access']);
  return (Array.isArray(rules) ? rules : []).map((_, index) => ['postgres', 'access', index, 'password']);
}
