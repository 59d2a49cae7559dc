// Finds where the configuration forbids a fence device. No node uses a disabled device, and a node with a negative
// score for a device does not use it. Where the device is started does not matter. Source in Pacemaker:
// daemons/fenced/fenced_scheduler.c. Pure.
import { getOwn } from '../../own-property.ts';
import { child, children, descendants, getElementId, readNvpairs, type Element } from '../cib/element.ts';
import type { Cib } from '../cib/sections.ts';
import { isTrue, parseRole, parseScore } from '../cib/values.ts';
import { isSameNode } from '../node-name.ts';
import { evaluateRule, matchesPattern, type RuleInput } from './rules.ts';

/** A primitive, followed by the group and the clone that contain it. */
export type Ancestry = readonly [primitive: Element, ...containers: Element[]];

export function listAncestries(owner: Element | undefined): readonly Ancestry[] {
  return (owner?.children ?? []).flatMap((element): readonly Ancestry[] =>
    element.name === 'primitive' ? [[element]] : listAncestries(element).map((inner) => [...inner, element]),
  );
}

/** Returns true if the effective target-role is Stopped. A rule that cannot be evaluated counts against the device. */
export function isDisabled({ configuration }: Cib, ancestry: Ancestry, now: number): boolean {
  const input = { attributes: {}, resource: ancestry[0].attributes, now };
  const readScore = (set: Element): number => parseScore(set.attributes['score']) ?? 0;
  const roles = [...ancestry, child(configuration, 'rsc_defaults')]
    .flatMap((owner) => children(owner, 'meta_attributes').toSorted((a, b) => readScore(b) - readScore(a)))
    .flatMap((set) => {
      const role = parseRole(readNvpairs([set])['target-role']);
      const applies = children(set, 'rule').every((rule) => evaluateRule(rule, input) ?? role === 'Stopped');
      return applies && role !== undefined ? [role] : [];
    });
  return roles[0] === 'Stopped';
}

/**
 * Returns the ids of the constraints that keep a device from a node; undefined if the node may use the device. The list
 * is empty if the cluster has `symmetric-cluster=false`, and no constraint permits the node.
 */
export function findBan(cib: Cib, ancestry: Ancestry, node: RuleInput): readonly string[] | undefined {
  const ids = addTags(cib, ancestry.map(getElementId));
  const scores = children(cib.constraints, 'rsc_location')
    .filter((location) => ids.some((id) => isAbout(location, id)))
    .flatMap((location) => listScores(location, node).map((score) => ({ id: getElementId(location), score })));
  if (scores.length === 0) return isTrue(cib.properties['symmetric-cluster'], true) ? undefined : [];
  // The sum of both infinities is NaN here, and -INFINITY in Pacemaker.
  const isPermitted = scores.reduce((sum, { score }) => sum + score, 0) >= 0;
  return isPermitted ? undefined : [...new Set(scores.filter(({ score }) => score < 0).map(({ id }) => id))];
}

function addTags({ configuration }: Cib, ids: readonly string[]): readonly string[] {
  const tags = descendants(configuration, 'tag').filter((tag) =>
    tag.children.some((one) => ids.includes(getElementId(one))),
  );
  return [...ids, ...tags.map(getElementId)];
}

function isAbout(location: Element, id: string): boolean {
  const { rsc, 'rsc-pattern': pattern } = location.attributes;
  if (pattern !== undefined) return matchesPattern(pattern.replace(/^!/, ''), id) !== pattern.startsWith('!');
  return rsc === id || descendants(location, 'resource_ref').some((one) => getElementId(one) === id);
}

/**
 * Returns the scores that a constraint gives to a node. A rule that cannot be evaluated counts only if its score is
 * negative.
 */
function listScores(location: Element, input: RuleInput): readonly number[] {
  const { node } = location.attributes;
  const readScore = ({ attributes }: Element): number =>
    parseScore(attributes['score'] ?? getOwn(input.attributes, attributes['score-attribute'] ?? '')) ?? -Infinity;
  if (node !== undefined) return isSameNode(node, input.attributes['#uname'] ?? '') ? [readScore(location)] : [];
  return children(location, 'rule')
    .filter((rule) => evaluateRule(rule, input) ?? readScore(rule) < 0)
    .map(readScore);
}
