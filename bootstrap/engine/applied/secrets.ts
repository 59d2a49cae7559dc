// Compares the secrets of a run with those that the nodes use. The record has nothing to compare them with.
import { findValueAt } from '../../../lib/config-file/yaml-file.ts';
import { maskSecrets } from '../../../lib/host/log.ts';
import { getOwn } from '../../../lib/own-property.ts';
import { isVerifier, matchesVerifier } from '../../../lib/postgres/sql/password-verifier.ts';
import type { RegionContext } from '../../context.ts';
import { singleDeviceName } from '../../../region/inventory/fence-devices.ts';
import { findClusterFacts, type Facts } from '../../look/facts.ts';
import { buildDesiredConfiguration } from '../../cluster/cib/desired-configuration.ts';
import {
  listEntryPaths,
  listSecretOptions,
  passwordKeyPaths,
  passwordLists,
  repositoryKeyPaths,
  singleDevicePasswordKeyPath,
  type KeyPath,
} from '../../../region/file/secret-paths.ts';
import { nameKey } from './file-differences.ts';
import type { PresentFile } from './present-files.ts';

export type NamedSecret = Readonly<{
  key: string;
  value: string;
  /** The role whose password this is. */
  role?: string | undefined;
  /** The file with the secret, as the region file names it. */
  file?: string | undefined;
}>;

type PlacedSecret = readonly [path: KeyPath, value: string | undefined, role?: string];

/** Returns the secrets that stay on the nodes, of those for which the region file names a source. */
export function listSourcedSecrets({ spec, passwords }: RegionContext, content: unknown): readonly NamedSecret[] {
  const { replication, database } = spec.postgres;
  const listNamed = (list: KeyPath) =>
    listEntryPaths(content, list).map(
      (entry) => [[...entry, 'password'], String(findValueAt(content, [...entry, 'name']))] as const,
    );
  const { key, secretKey } = { ...passwords.repositories?.own };
  const placed: readonly PlacedSecret[] = [
    [passwordKeyPaths.replication, passwords.replication, replication.user],
    [passwordKeyPaths.owner, passwords.owner, database.owner],
    ...listNamed(passwordLists.roles).map(([path, name]): PlacedSecret => [path, getOwn(passwords.roles, name), name]),
    [singleDevicePasswordKeyPath, getOwn(passwords.fencing, singleDeviceName)],
    ...listNamed(passwordLists.devices).map(([path, name]): PlacedSecret => [path, getOwn(passwords.fencing, name)]),
    ...listSecretOptions(content).map(({ device, option, path }): PlacedSecret => [
      path,
      getOwn(getOwn(passwords.fenceOptions, device), option),
    ]),
    ...listNamed(passwordLists.access).map(([path], index): PlacedSecret => [path, passwords.access?.[index]]),
    [passwordKeyPaths.poolers, passwords.poolers],
    [[...repositoryKeyPaths.own, 'key'], key],
    [[...repositoryKeyPaths.own, 's3', 'secret_key'], secretKey],
    [['feed', 'file'], passwords.feed?.passwords],
  ];
  return placed.flatMap(([path, value = '', role]) => {
    if (value === '' || findValueAt(content, path) === undefined) return [];
    const file = findValueAt(content, [...path, 'file']);
    return [{ key: nameKey(content, path), value, role, file: typeof file === 'string' ? file : undefined }];
  });
}

/** `unknown`: nothing on the nodes tells, for example because no primary runs. */
export type SecretState = 'same' | 'differs' | 'unknown';

type Place = Pick<PresentFile, 'present' | 'wanted'>;

/** Returns the places that may have a secret: these files, and the parameters of Pacemaker's resources. */
export function listSecretPlaces(
  { spec, layout }: RegionContext,
  facts: Facts,
  files: readonly Place[],
): readonly Place[] {
  const resources = findClusterFacts(facts)?.configuration.resources;
  const ofCluster = buildDesiredConfiguration(spec, layout).resources.flatMap(({ id, attributes }) => {
    const found = getOwn(resources, id)?.attributes;
    return found === undefined ? [] : [{ present: JSON.stringify(found), wanted: JSON.stringify(attributes) }];
  });
  return [...files, ...ofCluster];
}

export function compareSecret({ value, role }: NamedSecret, facts: Facts, places: readonly Place[]): SecretState {
  const matches = role === undefined ? matchPlaces(value, places) : matchVerifiers(value, role, facts);
  if (matches.length === 0) return 'unknown';
  return matches.includes(false) ? 'differs' : 'same';
}

function matchVerifiers(value: string, role: string, { hosts }: Facts): readonly boolean[] {
  return Object.values(hosts)
    .flatMap(({ server }) => (server.state === 'primary' ? (getOwn(server.roles, role) ?? []) : []))
    .filter(isVerifier)
    .map((stored) => matchesVerifier(stored, value));
}

/**
 * Each file quotes a secret in its own way. The neighbouring characters tell a secret from a longer one that contains
 * it.
 */
function matchPlaces(value: string, places: readonly Place[]): readonly boolean[] {
  const listUses = (text: string): readonly string[] => {
    const masked = maskSecrets(text, [value]);
    return masked === text ? [] : (masked.match(/.?\*\*\*.?/gs) ?? []);
  };
  return places.flatMap(({ present, wanted }) => listUses(wanted).map((use) => listUses(present).includes(use)));
}
