// Compares the constraints that tie the virtual IPs to the primary. A constraint on a group counts for each member.
import type { Argv } from '../../../lib/host/processes/exec.ts';
import { getOwn } from '../../../lib/own-property.ts';
import type { Configuration } from '../../../lib/pacemaker/cib/configuration.ts';
import { isTrue } from '../../../lib/pacemaker/cib/values.ts';
import { listConstraintTargetIds } from '../../../lib/pacemaker/layout/resources.ts';
import type { CibEditor } from '../../../lib/pacemaker/pcs.ts';
import type { Values } from '../../../lib/pacemaker/cib/element.ts';
import type { DesiredConfiguration } from './desired-configuration.ts';
import { hasWantedValues, type CibDifference } from './difference.ts';

/** Returns the constraints to add, after those that must go for them. */
export function findConstraintDifferences(wanted: DesiredConfiguration, found: Configuration): CibDifference[] {
  const shared = listSharedObstacles(wanted, found);
  const removed = listObstacles(wanted, found).filter((id) => !shared.includes(id));
  const constraints = found.constraints.filter(({ id = '' }) => !removed.includes(id));
  const added = new Map(
    listMissing(wanted, { ...found, constraints })
      .map((one) => nameContainers(one, found))
      .map((one) => [Object.values(one).join(' '), one]),
  );
  return [
    ...removed.map((id) => ({
      descriptions: [`the constraint ${id} contradicts those of a region, which replace it`],
      commands: (pcs: CibEditor) => [pcs.removeConstraint(id)],
    })),
    ...[...added].map(([text, one]) => ({
      descriptions: [`no constraint ${text}`],
      commands: (pcs: CibEditor) => [buildConstraintCommand(pcs, one)],
    })),
  ];
}

/**
 * Returns the ids of the constraints that are in the way, but also name other resources. Only an administrator can
 * rewrite these.
 */
export function listSharedObstacles(wanted: DesiredConfiguration, found: Configuration): readonly string[] {
  const own = wanted.resources.flatMap(({ id }) => listIds(id, found));
  const namesOthers = (one: Values): boolean =>
    Object.entries(one).some(([key, id]) => resourceKeys.includes(key) && !own.includes(id));
  return listObstacles(wanted, found).filter((id) =>
    found.constraints.some((one) => one['id'] === id && namesOthers(one)),
  );
}

const resourceKeys = ['rsc', 'with-rsc', 'first', 'then'];

function listIds(id: string, { resources }: Configuration): readonly string[] {
  return listConstraintTargetIds({ id, ...getOwn(resources, id) });
}

/** Replaces each resource in a constraint by its group or clone. */
function nameContainers(constraint: Values, found: Configuration): Values {
  return Object.fromEntries(
    Object.entries(constraint).map(([key, id]) => [
      key,
      resourceKeys.includes(key) ? (listIds(id, found).at(-1) ?? id) : id,
    ]),
  );
}

function listMissing({ constraints }: DesiredConfiguration, found: Configuration): readonly Values[] {
  const isPresent = (one: Values): boolean => found.constraints.some((other) => hasWantedValues(one, other));
  return constraints.filter((one) => !isPresent(one) && !isPresent(nameContainers(one, found)));
}

/**
 * pcs refuses a second constraint between the same actions. With one in the opposite direction, Pacemaker would wait in
 * a circle.
 */
function listObstacles(wanted: DesiredConfiguration, found: Configuration): readonly string[] {
  const missing = listMissing(wanted, found).map((one) => nameContainers(one, found));
  const obstacles = found.constraints
    .map((one) => nameContainers(one, found))
    .filter((other) => missing.some((one) => !hasWantedValues(one, other) && collides(one, other)));
  return [...new Set(obstacles.flatMap(({ id }) => id ?? []))];
}

function collides(wanted: Values, found: Values): boolean {
  if (wanted['constraint'] !== found['constraint']) return false;
  if (wanted['constraint'] === 'colocation')
    return [wanted['rsc'], wanted['with-rsc']].every((id) => [found['rsc'], found['with-rsc']].includes(id));
  const [[first, then]] = listSequences(wanted);
  // An instance starts before it is promoted.
  const notAfter = [first, first.replace('promote ', 'start ')];
  return listSequences(found).some(([a, b]) => (a === first && b === then) || (a === then && notAfter.includes(b)));
}

/** Two actions in their order, each as `ACTION RESOURCE`. */
type Sequence = readonly [string, string];

const opposites: Values = { start: 'stop', stop: 'start', promote: 'demote', demote: 'promote' };

function listSequences(order: Values): readonly [Sequence, ...Sequence[]] {
  const { first = '', then = '', 'first-action': earlier = 'start', 'then-action': later = earlier } = order;
  const undo = (action: string): string => getOwn(opposites, action) ?? action;
  const forward: Sequence = [`${earlier} ${first}`, `${later} ${then}`];
  return isTrue(order['symmetrical'], true)
    ? [forward, [`${undo(later)} ${then}`, `${undo(earlier)} ${first}`]]
    : [forward];
}

function buildConstraintCommand(pcs: CibEditor, given: Values): Argv {
  const text = (key: string) => getOwn(given, key) ?? '';
  if (given['constraint'] === 'colocation') return pcs.withPromoted(text('rsc'), text('with-rsc'));
  const first = [text('first-action'), text('first')] as const;
  const then = [text('then-action'), text('then')] as const;
  return pcs.order(first, then, { kind: text('kind'), symmetrical: text('symmetrical') });
}
