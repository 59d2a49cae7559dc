// Checks the keys `role` and `replay_delay` of the nodes against the rest of the region file.
import type { Problem } from '../../../lib/config-file/yaml-file.ts';
import { toList, toMapping, toText, type UntypedMapping } from './untyped-values.ts';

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
