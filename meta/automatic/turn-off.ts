// How the CIB stores a region's key `turn_off`: in a meta attribute of PostgreSQL's clone, so that a change restarts
// nothing.
import type { OptionalAction } from './actions.ts';

const attribute = 'cfha-turn-off';

type Meta = Readonly<Record<string, string>>;

/** An empty value stands for an attribute that must not be set. */
export const formatTurnedOff = (names: readonly string[] = []): Meta => ({
  [attribute]: [...new Set(names)].toSorted().join(),
});

/** The list may have the names of a later release. */
export const listTurnedOff = (meta: Meta): readonly string[] => (meta[attribute] ?? '').split(/[\s,]+/).filter(Boolean);

export const isTurnedOff = (name: OptionalAction, { meta }: { readonly meta: Meta }): boolean =>
  listTurnedOff(meta).includes(name);
