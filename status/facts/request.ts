// The node attribute with which a command asks all nodes to measure again. The watchers read the CIB anyway, so
// listening costs nothing. Pure.
import { getOwn } from '../../lib/own-property.ts';
import type { View } from '../../lib/pacemaker/cib/region-view.ts';

export const requestAttribute = { name: 'cfha-measure', lifetime: 'reboot' } as const;

/** Returns the ids of the standing requests; empty if there is none. */
export function readRequest({ nodes }: View): string {
  return nodes.flatMap(({ attributes }) => getOwn(attributes, requestAttribute.name) ?? []).join(' ');
}
