// Checks the keys that place the primary and the readers: `vip.readers`, `cluster.preferred_primary`, and the nodes'
// roles.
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

/** Checks the keys `role` and `replay_delay` of the nodes. */
export function findNodeRoleProblems(top: UntypedMapping): Problem[] {
  const nodes = toList(top['nodes']).map(toMapping);
  const delays = nodes.flatMap((node, index): Problem[] => {
    const expected = node['replay_delay'] === undefined ? undefined : findDelayNeed(node, top);
    return expected === undefined ? [] : [{ path: `nodes[${index}].replay_delay`, given: 'a delay', expected }];
  });
  return [...findTooManyReaders(nodes, toMapping(toMapping(top['postgres'])['replication'])), ...delays];
}

function findTooManyReaders(nodes: readonly UntypedMapping[], replication: UntypedMapping): Problem[] {
  const last = nodes.findLastIndex(({ role }) => role === 'reader');
  const { synchronous_standbys: given } = replication;
  const needed = typeof given === 'number' && given > 1 ? given : 1;
  if (last < 0 || nodes.filter(({ role }) => role !== 'reader').length > needed) return [];
  const who = needed > 1 ? `synchronous_standbys: ${needed}` : 'a failover';
  return [
    {
      path: `nodes[${last}].role`,
      given: 'reader',
      expected: `standby, because ${who} needs ${needed + 1} nodes that are not readers`,
    },
  ];
}

/** After an interruption, a delayed reader asks for the next WAL only when its delay has passed. */
function findDelayNeed({ role }: UntypedMapping, top: UntypedMapping): string | undefined {
  if (role !== 'reader') return 'nothing, or role: reader as well';
  const postgres = toMapping(top['postgres']);
  if ((postgres['archive'] ?? toMapping(top['backup'])['repository']) === undefined)
    return 'nothing, or backup.repository or postgres.archive as well, from which a delayed reader continues after an interruption';
  const parameters = { ...toMapping(postgres['parameters']), ...toMapping(toMapping(top['agent'])['parameters']) };
  const hasSlots =
    toMapping(postgres['replication'])['logical_slots'] === 'synchronised' ||
    (toText(parameters['replication_slot_name']) ?? '') !== '';
  return hasSlots
    ? 'nothing with logical_slots: synchronised or replication_slot_name, because the slot of a delayed reader would often lie idle and overflow'
    : undefined;
}
