// Reads the constraints of a CIB. Source: Pacemaker Explained, "Resource Sets". Pure.
import { child, children, getElementId, type Element, type Values } from '../cib/element.ts';
import type { Cib } from '../cib/sections.ts';
import { isTrue } from '../cib/values.ts';

/**
 * Returns the attributes of each constraint and of its rule, and its kind as `constraint`, such as `order`. An order or
 * a colocation of sets becomes one entry for each pair of resources. These entries have the same `id`.
 */
export function listConstraints({ constraints }: Cib): readonly Values[] {
  return (constraints?.children ?? []).flatMap((element) => {
    const own = {
      ...child(element, 'rule')?.attributes,
      ...element.attributes,
      constraint: element.name.replace('rsc_', ''),
    };
    const pairs = expandSets(element);
    return pairs.length === 0 ? [own] : pairs.map((pair) => ({ ...own, ...pair }));
  });
}

type Member = { readonly id: string; readonly set: Element };

function expandSets(constraint: Element): readonly Values[] {
  const sets = children(constraint, 'resource_set').map((set) =>
    children(set, 'resource_ref').map((one): Member => ({ id: getElementId(one), set })),
  );
  const pairs = sets.flatMap((members, at) =>
    members.flatMap((earlier, place) => {
      const inSameSet = isTrue(earlier.set.attributes['sequential'], true) ? members.slice(place + 1) : [];
      return [...inSameSet, ...(sets[at + 1] ?? [])].map((later) => [earlier, later] as const);
    }),
  );
  if (constraint.name === 'rsc_order') return pairs.map(buildOrder);
  return constraint.name === 'rsc_colocation' ? pairs.map(buildColocation) : [];
}

function buildOrder([first, then]: readonly [Member, Member]): Values {
  const readAction = ({ set }: Member): string => set.attributes['action'] ?? 'start';
  return { first: first.id, 'first-action': readAction(first), then: then.id, 'then-action': readAction(then) };
}

/** Within a set, a resource follows the one before it. A set follows the set after it. */
function buildColocation([earlier, later]: readonly [Member, Member]): Values {
  const [follower, leader] = earlier.set === later.set ? [later, earlier] : [earlier, later];
  const readRole = ({ set }: Member): string => set.attributes['role'] ?? 'Started';
  return { rsc: follower.id, 'rsc-role': readRole(follower), 'with-rsc': leader.id, 'with-rsc-role': readRole(leader) };
}
