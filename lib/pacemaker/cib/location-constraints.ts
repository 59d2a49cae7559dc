// Reads the location constraints of PostgreSQL. Pure.
import { evaluateRule } from '../fencing/rules.ts';
import { children, descendants, getElementId, type Element, type Values } from './element.ts';
import { parseRole, parseScore } from './values.ts';

/** A location constraint on the clone of the PostgreSQL resource. */
export type Constraint = {
  readonly id: string;
  readonly node: string | undefined;
  /** Set if the constraint applies to all nodes but `node`. */
  readonly sparesNode?: true;
  /** True if a negative score keeps the resource or its promotion away from a node; false for a preference. */
  readonly avoids: boolean;
  /** Set if the constraint avoids the node by a finite score, which other scores may outweigh. */
  readonly isAdvisory?: true;
  /**
   * True if the resource must not run on the node at all; false for a preference, or if only the promotion is
   * forbidden.
   */
  readonly bans: boolean;
};

export function listLocationConstraints(
  constraints: Element | undefined,
  clone: string,
  now: number,
): readonly Constraint[] {
  const locations = children(constraints, 'rsc_location').filter((one) => one.attributes['rsc'] === clone);
  return locations.map((one) => {
    const named = descendants(one, 'expression').find((test) => test.attributes['attribute'] === '#uname');
    const { id = '', node = named?.attributes['value'] } = one.attributes;
    if (hasExpired(one, now)) return { id, node, avoids: false, bans: false };
    const sparesNode = named?.attributes['operation'] === 'ne' || undefined;
    return { id, node, ...(sparesNode && { sparesNode }), ...readAvoidance(one), bans: isBanForAllRoles(one) };
  });
}

function readAvoidance(location: Element): Pick<Constraint, 'avoids' | 'isAdvisory'> {
  const scores = [location, ...descendants(location, 'rule')].map((one) => parseScore(one.attributes['score']) ?? 0);
  const least = Math.min(...scores);
  // Pacemaker's INFINITY is a million.
  return least < 0 && least > -1_000_000 ? { avoids: true, isAdvisory: true } : { avoids: least < 0 };
}

/**
 * Returns true if the constraint forbids every role. If the constraint or its rule names a role, the other role remains
 * permitted.
 */
function isBanForAllRoles(location: Element): boolean {
  const all = [location, ...descendants(location, 'rule')].map((one) => one.attributes);
  const score = all.map((one) => parseScore(one['score'])).find((found) => found !== undefined);
  const role = all.map((one) => parseRole(one['role'])).find((found) => found !== undefined);
  return score !== undefined && score < 0 && (role === undefined || role === 'Started');
}

/** A ban with a lifetime stays in the CIB after its end. */
function hasExpired(location: Element, now: number): boolean {
  const isOver = (rule: Element): boolean =>
    rule.attributes['boolean-op'] !== 'or' &&
    children(rule, 'date_expression').some(({ attributes: { end = '' } }) => Date.parse(end) < now);
  const rules = children(location, 'rule');
  return rules.length > 0 && rules.every(isOver);
}

/**
 * Returns an administrator's constraints that test only measured attributes, such as the result of a ping, and apply to
 * no online node now. A rule about a node's name or about the time is never dormant.
 */
export function listDormantConstraintIds(
  constraints: Element | undefined,
  clone: string,
  nodes: readonly Readonly<{ online: boolean; attributes: Values }>[],
): readonly string[] {
  const isMeasured = ({ attributes: { attribute = '#' } }: Element): boolean => !attribute.startsWith('#');
  const isDormant = (rule: Element): boolean =>
    rule.children.every(isMeasured) &&
    nodes.every(
      ({ online, attributes }) => !online || evaluateRule(rule, { attributes, resource: {}, now: 0 }) === false,
    );
  return children(constraints, 'rsc_location')
    .filter((one) => one.attributes['rsc'] === clone && one.children.length > 0 && one.children.every(isDormant))
    .map(getElementId)
    .filter((id) => !id.startsWith('cfha-'));
}
