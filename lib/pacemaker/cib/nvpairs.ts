// Writes names and values as XML for cibadmin.
import { escapeXml } from '../../../meta/metadata-xml.ts';
import type { Values } from './element.ts';

/** Returns the `nvpair` elements of a set. They have the ids that pcs would give them. */
export function formatNvpairs(setId: string, values: Values): string {
  return Object.entries(values)
    .map(([name, value]) => formatNvpair(`${setId}-${name}`, name, value))
    .join('');
}

export const formatNvpair = (id: string, name: string, value: string): string =>
  `<nvpair id="${id}" name="${name}" value="${escapeXml(value)}"/>`;
