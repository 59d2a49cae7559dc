// Reads and writes the list of standbys that logical replication waits for. The slots of these standbys are in
// synchronized_standby_slots, a setting of PostgreSQL 17. The setting is in logical_wait.conf, which the configuration
// file includes. docs/decisions/0024.
// https://www.postgresql.org/docs/17/runtime-config-replication.html#GUC-SYNCHRONIZED-STANDBY-SLOTS
import type { ServerStatus } from '../../../lib/postgres/server/queries.ts';
import { listPeers, type AgentCall } from '../../invocation.ts';
import type { RuleArguments } from '../../decision.ts';
import type { Snapshot } from '../../snapshot.ts';
import type { Step } from '../../steps.ts';
import { buildSlotName } from '../settings/primary-conninfo.ts';

/** Returns true if the agent keeps logical slots usable through failovers. */
export function isSlotSyncEnabled(call: Pick<AgentCall, 'parameters'>): boolean {
  return call.parameters.logical_slots === 'synchronised';
}

export function formatLogicalWaitConf(slots: readonly string[]): string {
  return `synchronized_standby_slots = '${slots.join(', ')}'\n`;
}

/** Returns the slots in a logical_wait.conf; undefined for any other text. */
export function parseLogicalWaitConf(text: string): readonly string[] | undefined {
  const value = /^synchronized_standby_slots = '([a-z0-9_, ]*)'\s*$/.exec(text)?.[1];
  return value?.split(/[, ]+/).filter(Boolean);
}

/** Returns the slots of the standbys that must have a change before the primary sends it to logical subscribers. */
export function getAwaitedSlots({ logicalWait }: Pick<Snapshot, 'logicalWait'>): readonly string[] {
  return logicalWait ?? [];
}

/** Returns the steps that make logical replication wait for the standbys with these slots, and for no other. */
export function changeAwaitedSlots(slots: readonly string[]): readonly Step[] {
  return [
    { do: 'write file', file: 'logical_wait.conf', content: formatLogicalWaitConf(slots) },
    ...reloadAwaitedSlotsSteps,
  ];
}

/**
 * The steps that make the server read logical_wait.conf. The steps add the include line first, because that line is
 * missing if the parameter logical_slots was set while the server ran.
 */
export const reloadAwaitedSlotsSteps: readonly Step[] = [
  { do: 'include in configuration', file: 'logical_wait.conf' },
  { do: 'reload server' },
];

/**
 * Returns true if the server's synchronized_standby_slots differs from logical_wait.conf, for example because the
 * server has not reloaded the file.
 */
export function hasUnloadedAwaitedSlots(answer: ServerStatus, snapshot: Snapshot): boolean {
  return (
    answer.logicalSlots !== undefined &&
    snapshot.logicalWait !== undefined &&
    answer.logicalSlots.awaited !== snapshot.logicalWait.join(', ')
  );
}

/**
 * Returns the steps that empty or remove logical_wait.conf before a standby starts, because only a primary makes
 * logical replication wait.
 */
export function resetLogicalWait({ snapshot, call }: RuleArguments): readonly Step[] {
  if (isSlotSyncEnabled(call))
    return [
      { do: 'write file', file: 'logical_wait.conf', content: formatLogicalWaitConf([]) },
      { do: 'include in configuration', file: 'logical_wait.conf' },
    ];
  return snapshot.logicalWait === undefined
    ? []
    : [
        { do: 'remove from configuration', file: 'logical_wait.conf' },
        { do: 'remove file', file: 'logical_wait.conf' },
      ];
}

/** Returns the other nodes that logical replication waits for although their standbys do not stream. */
export function listAbsentAwaitedPeers(streaming: readonly string[], { snapshot, call }: RuleArguments) {
  const slots = getAwaitedSlots(snapshot);
  return listPeers(call).filter((peer) => !streaming.includes(peer) && slots.includes(buildSlotName(peer, call)));
}
