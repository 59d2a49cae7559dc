// Differences between the releases of pcs and Pacemaker. Those of the fencer are in fencing/. Recordings of the real
// programs are in test/recordings/pcs (made by test/tools/record/run.ts).
//   pcs 0.10 (Debian 11, EL 8): the roles are Master and Slave.
//                                  `stonith level remove LEVEL NODE` has no word `target` before the node.
//   pcs 0.11 (Debian 12, EL 9), 0.12 (Debian 13, EL 10): the roles are Promoted and Unpromoted.
//   Pacemaker 2.0 (Debian 11, EL 8 before 8.5): a rule with the role Promoted is accepted, and then ignored.
//   Pacemaker 3.0.2: the properties stonith-… and fence-reaction are called fencing-…; both names are accepted.
import { getOwn } from '../own-property.ts';
import type { Values } from './cib/element.ts';
import { findClusterOption, parseRole, renamedOptions } from './cib/values.ts';

/**
 * The names and arguments that depend on the installed releases. `ours`: the name that cfha uses, such as Promoted or
 * stonith-enabled.
 */
export type Dialect = {
  /** Returns the name of a role in this release of pcs. */
  readonly role: (ours: string) => string;
  /** Returns the name of a cluster property in this release of Pacemaker. */
  readonly property: (ours: string) => string;
  /** Returns the arguments that name a node for `pcs stonith level remove`. */
  readonly target: (node: string) => readonly string[];
  /** Whether pcs can give a node a new certificate for the quorum device, while the device stays configured. */
  readonly renewsDeviceCertificate: boolean;
};

const renamingRelease = [3, 0, 2];

type ProgramVersions = Readonly<Record<string, string | undefined>>;

/**
 * Returns the role names, property names and pcs arguments for these versions. Missing versions default to pcs 0.11 and
 * Pacemaker 2.1.
 */
export function selectDialect({ pcs = '0.11.5', pacemaker = '2.1' }: ProgramVersions): Dialect {
  const former = isEarlierVersion(pcs, [0, 11]);
  const renamed = !isEarlierVersion(pacemaker, renamingRelease);
  return {
    role: (ours) => (former ? (getOwn(legacyRoleNames, ours) ?? ours) : ours),
    property: (ours) => (renamed ? (getOwn(renamedOptions, ours) ?? ours) : ours),
    target: (node) => (former ? [node] : ['target', node]),
    renewsDeviceCertificate: !isEarlierVersion(pcs, [0, 11, 5]),
  };
}

/**
 * pcs runs on the first node. The oldest Pacemaker coordinates the cluster, and would ignore the new name of a
 * property.
 */
export function selectCommonDialect(nodes: readonly ProgramVersions[]): Dialect {
  const former = nodes.find(({ pacemaker = '2.1' }) => isEarlierVersion(pacemaker, renamingRelease));
  return selectDialect({ ...nodes[0], ...(former && { pacemaker: former['pacemaker'] }) });
}

const legacyRoleNames: Values = { Promoted: 'Master', Unpromoted: 'Slave' };

/**
 * Returns the promoted role's name for a rule in a CIB with this `crm_feature_set`. Pacemaker accepts `Promoted` as
 * well as `Master` since release 2.1.0, whose feature set is 3.10.2.
 */
export function selectPromotedRoleName(featureSet = '3.10'): 'Master' | 'Promoted' {
  return isEarlierVersion(featureSet, [3, 10]) ? 'Master' : 'Promoted';
}

/**
 * Replaces the role names Master and Slave by Promoted and Unpromoted, in the attributes of a constraint or an
 * operation.
 */
export function normalizeRoleNames(attributes: Values): Values {
  return Object.fromEntries(
    Object.entries(attributes).map(([name, value]) => [
      name,
      name.endsWith('role') ? (parseRole(value) ?? value) : value,
    ]),
  );
}

/**
 * Returns the cluster properties by their former names, stonith-…. If a property is set under both names, the value of
 * fencing-… counts, as in Pacemaker.
 */
export function normalizePropertyNames(properties: Values): Values {
  const former = Object.entries(renamedOptions).filter(
    ([name, now]) => Object.hasOwn(properties, name) || Object.hasOwn(properties, now),
  );
  const others = Object.entries(properties).filter(([name]) => !Object.values(renamedOptions).includes(name));
  return Object.fromEntries([
    ...others,
    ...former.map(([name]) => [name, findClusterOption(properties, name)]),
  ]) as Values;
}

/**
 * Returns properties under each name that the CIB has for them, because a name that stayed behind would still count.
 * Only a new property gets the name of the installed release.
 */
export function spellProperties(pairs: Values, stored: readonly string[], { property }: Dialect): Values {
  return Object.fromEntries(
    Object.entries(pairs).flatMap(([ours, value]) => {
      const names = stored.filter((name) => name === ours || name === getOwn(renamedOptions, ours));
      return (names.length === 0 ? [property(ours)] : names).map((name) => [name, value] as const);
    }),
  );
}

export function isEarlierVersion(version: string, than: readonly number[]): boolean {
  const found = version.split('.').map((part) => Number.parseInt(part, 10) || 0);
  for (const [i, part] of than.entries()) {
    const difference = (found[i] ?? 0) - part;
    if (difference !== 0) return difference < 0;
  }
  return false;
}

/** Returns true if a role in a CIB of any release is the promoted role. */
export function isPromotedRole(role: string | undefined): boolean {
  return parseRole(role) === 'Promoted';
}

/**
 * Describes the values that this Pacemaker can store in the CIB, if `value` is not one of them. Before 2.1.3, Pacemaker
 * replaces each byte outside ASCII by its number. Up to 2.1.7, it escapes nothing after such a byte, and so may write a
 * CIB that it cannot read.
 */
export function describeStorableValue(value: string, pacemaker: string): string | undefined {
  if (isEarlierVersion(pacemaker, [2, 1, 3])) return /[^ -~]/.test(value) ? 'printable ASCII' : undefined;
  const breaksXml = isEarlierVersion(pacemaker, [2, 1, 8]) && /[^ -~].*["<&]/s.test(value);
  return breaksXml ? 'without ", < and & after a character outside ASCII' : undefined;
}
