// Checks `vip.readers` and `cluster.preferred_primary` against the other keys of a region file.
import type { Problem } from '../../../lib/config-file/yaml-file.ts';
import { isInNetwork } from '../../../lib/host/network/address.ts';
import { isSameNode } from '../../../lib/pacemaker/node-name.ts';
import { toList, toMapping, toText, toValidAddress, type UntypedMapping } from './untyped-values.ts';

export function findPlacementKeyProblems(top: UntypedMapping): Problem[] {
  const vip = toMapping(top['vip']);
  const { preferred_primary: preferred, watcher } = toMapping(top['cluster']);
  const keys = Object.entries({ 'vip.readers': vip['readers'], 'cluster.preferred_primary': preferred });
  return [
    ...keys
      .filter(([, value]) => value !== undefined && watcher === false)
      .map(([name]) => ({
        path: 'cluster.watcher',
        given: 'false',
        expected: `true, because ${name} needs the watcher`,
      })),
    ...findPrefixProblems(vip, toMapping(vip['readers'])),
    ...findPreferredNodeProblems(preferred, toList(top['nodes']).map(toMapping)),
  ];
}

/**
 * With a prefix of its own, the address would get a route, and a node's connections would start from it and break when
 * it moves.
 */
function findPrefixProblems({ address, prefix }: UntypedMapping, readers: UntypedMapping): Problem[] {
  const own = readers['prefix'];
  if (typeof own !== 'number' || typeof prefix !== 'number' || own === prefix) return [];
  const network = `${toValidAddress(address) ?? ''}/${Math.min(own, prefix)}`;
  return isInNetwork(toValidAddress(readers['address']) ?? '', network)
    ? [
        {
          path: 'vip.readers.prefix',
          given: String(own),
          expected: `${prefix}, as vip.prefix, because the networks overlap`,
        },
      ]
    : [];
}

function findPreferredNodeProblems(preferred: unknown, nodes: readonly UntypedMapping[]): Problem[] {
  const name = toText(preferred) ?? toText(toMapping(preferred)['node']);
  const candidates = nodes.filter(({ role }) => role !== 'reader').flatMap((node) => toText(node['name']) ?? []);
  if (name === undefined || candidates.some((one) => isSameNode(one, name))) return [];
  const expected = `a node that may be promoted: ${candidates.join(', ')}`;
  return [{ path: 'cluster.preferred_primary', given: `"${name}"`, expected }];
}
