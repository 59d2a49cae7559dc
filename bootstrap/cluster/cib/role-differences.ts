// Compares the roles of the nodes in the CIB with the region file. The agents apply a changed role without a restart.
import { getOwn } from '../../../lib/own-property.ts';
import type { Configuration } from '../../../lib/pacemaker/cib/configuration.ts';
import { isSameNode } from '../../../lib/pacemaker/node-name.ts';
import {
  buildReaderConstraintId,
  formatReaders,
  parseReaders,
  readersAttribute,
  type Reader,
  type Readers,
} from '../../../lib/pacemaker/node-roles.ts';
import type { RegionSpec } from '../../../region/file/schema.ts';
import type { CibDifference } from './difference.ts';

export function findNodeRoleDifferences(spec: RegionSpec, found: Configuration): CibDifference[] {
  const { postgresql } = spec.cluster.resources;
  const present = parseReaders(getOwn(found.resources, postgresql)?.meta);
  // A reader that the file no longer lists keeps its role until it has left the cluster.
  const isLeaving = (name: string): boolean =>
    !spec.nodes.some((node) => isSameNode(node.name, name)) &&
    (found.fenceSetup?.nodes ?? []).some((node) => isSameNode(node, name));
  const wanted: Readers = new Map([...present].filter(([name]) => isLeaving(name)).concat(listReaders(spec)));
  const descriptions = [...new Set([...present.keys(), ...wanted.keys()])].flatMap((name) => {
    const is = describeRole(present.get(name));
    const must = describeRole(wanted.get(name));
    return is === must ? [] : [`${name} is ${is}, not ${must}`];
  });
  const list: CibDifference = {
    descriptions,
    commands: (pcs) => [pcs.meta(postgresql, { [readersAttribute]: formatReaders(wanted) })],
  };
  return [...(descriptions.length === 0 ? [] : [list]), ...findConstraintDifferences(spec, wanted, found)];
}

export function listReaders({ nodes }: RegionSpec): [string, Reader][] {
  return nodes
    .filter(({ role }) => role === 'reader')
    .map(({ name, replay_delay: delaySeconds = 0 }) => [name.toLowerCase(), { delaySeconds }]);
}

function describeRole(reader: Reader | undefined): string {
  if (reader === undefined) return 'a standby';
  return reader.delaySeconds === 0 ? 'a reader' : `a reader with a replay delay of ${reader.delaySeconds} s`;
}

function findConstraintDifferences(
  { cluster, nodes }: RegionSpec,
  readers: Readers,
  { constraintIds = [] }: Configuration,
): CibDifference[] {
  const { clone } = cluster.resources;
  const buildId = (node: string): string => buildReaderConstraintId(clone, node);
  const wantedIds = [...readers.keys()].map(buildId);
  const missing = nodes.filter(({ name, role }) => role === 'reader' && !constraintIds.includes(buildId(name)));
  const stale = constraintIds.filter((id) => id.startsWith(buildId('')) && !wantedIds.includes(id));
  return [
    ...missing.map(({ name }): CibDifference => ({
      descriptions: [`no constraint forbids the promotion of ${name}`],
      commands: (pcs) => [pcs.forbidPromotion(buildId(name), clone, name)],
    })),
    ...stale.map((id): CibDifference => ({
      descriptions: [`the constraint ${id} belongs to no reader`],
      commands: (pcs) => [pcs.removeConstraint(id)],
    })),
  ];
}
