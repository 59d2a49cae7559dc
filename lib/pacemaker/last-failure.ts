// The node attribute that keeps the last failure of PostgreSQL known after Pacemaker's own record is cleared. Pure.
import { getOwn } from '../own-property.ts';
import type { Values } from './cib/element.ts';

export const lastFailureAttribute = { name: 'cfha-last-failure', lifetime: 'reboot' } as const;

export type LastFailure = {
  /** In seconds since 1970. */
  readonly at: number;
  /** The number of failures on the node that have closely followed each other, including this one. */
  readonly inRow: number;
  readonly cause: string;
};

export function formatLastFailure({ at, inRow, cause }: LastFailure): string {
  return `${at} ${inRow} ${cause}`;
}

/** `attributes`: those of one node. */
export function readLastFailure(attributes: Values | undefined): LastFailure | undefined {
  const [, at, inRow, cause] =
    /^(\d{1,11}) (\d{1,9}) (.+)$/.exec(getOwn(attributes, lastFailureAttribute.name) ?? '') ?? [];
  return cause === undefined ? undefined : { at: Number(at), inRow: Number(inRow), cause };
}
