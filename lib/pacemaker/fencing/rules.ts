// Evaluates the rules of a CIB, as far as they decide where a fence device may be used. Source: Pacemaker Explained,
// "Rules". Pure.
import { getOwn } from '../../own-property.ts';
import type { Element, Values } from '../cib/element.ts';

/**
 * `attributes`: those of a node, with `#uname`. `resource`: the class, provider and type of an agent. `now`: ms since 1970.
 */
export type RuleInput = { readonly attributes: Values; readonly resource: Values; readonly now: number };

/** Undefined if cfha cannot evaluate the condition, such as a recurring date. */
type Truth = boolean | undefined;

export function evaluateRule(rule: Element, input: RuleInput): Truth {
  if ('id-ref' in rule.attributes) return undefined;
  const results = rule.children.map((condition) => getOwn(conditions, condition.name)?.(condition, input));
  const deciding = rule.attributes['boolean-op'] === 'or';
  if (results.includes(deciding)) return deciding;
  return results.includes(undefined) ? undefined : !deciding;
}

const conditions: Readonly<Record<string, (condition: Element, input: RuleInput) => Truth>> = {
  rule: evaluateRule,
  expression: ({ attributes }, input) =>
    (attributes['value-source'] ?? 'literal') === 'literal' ? evaluateComparison(attributes, input) : undefined,
  date_expression: (condition, { now }) =>
    condition.children.length === 0 ? evaluatePeriod(condition.attributes, now) : undefined,
  rsc_expression: ({ attributes }, { resource }) =>
    ['class', 'provider', 'type'].every(
      (key) => !Object.hasOwn(attributes, key) || getOwn(attributes, key) === getOwn(resource, key),
    ),
};

const signsByOperation: Readonly<Record<string, readonly number[]>> = {
  lt: [-1],
  lte: [-1, 0],
  eq: [0],
  ne: [-1, 1],
  gte: [0, 1],
  gt: [1],
};

function evaluateComparison({ attribute = '', operation = '', value = '' }: Values, { attributes }: RuleInput): Truth {
  const found = getOwn(attributes, attribute);
  if (found === undefined) return ['not_defined', 'ne'].includes(operation);
  const signs = getOwn(signsByOperation, operation);
  return signs === undefined ? operation === 'defined' : signs.includes(Math.sign(compareValues(found, value)));
}

function compareValues(a: string, b: string): number {
  const difference = Number(a) - Number(b);
  return Number.isNaN(difference)
    ? a.toLowerCase().localeCompare(b.toLowerCase(), 'en', { numeric: true })
    : difference;
}

function evaluatePeriod({ start, end }: Values, now: number): Truth {
  const from = start === undefined ? -Infinity : Date.parse(start);
  const until = end === undefined ? Infinity : Date.parse(end);
  return Number.isNaN(until - from) ? undefined : from <= now && now <= until;
}

/** Tests a name against a regular expression of the CIB. An invalid expression matches nothing, as in Pacemaker. */
export function matchesPattern(pattern: string, name: string): boolean {
  const classes: Values = { digit: '0-9', alpha: 'A-Za-z', alnum: 'A-Za-z0-9', lower: 'a-z', upper: 'A-Z' };
  try {
    return new RegExp(pattern.replaceAll(/\[:(\w+):\]/g, (all, kind: string) => getOwn(classes, kind) ?? all)).test(
      name,
    );
  } catch (error) {
    if (error instanceof SyntaxError) return false;
    throw error;
  }
}
