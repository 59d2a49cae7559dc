// Creates the replication slots of the other nodes on the primary, and drops leftover ones on a standby. See
// docs/decisions/0010 (section "Slots") and docs/decisions/0018.
import type { ServerStatus } from '../../../lib/postgres/server/queries.ts';
import { slotNamePattern } from '../../../lib/postgres/slots/stored.ts';
import { listPeers, type AgentCall } from '../../invocation.ts';
import type { RuleArguments } from '../../decision.ts';
import type { Reason } from '../../reasons.ts';
import { findPromotedNode, type Snapshot } from '../../snapshot.ts';
import type { Step } from '../../steps.ts';
import { findNode, setAttribute, readAttribute, setOwnAttribute } from '../attributes.ts';
import { listOutdatedSlots } from '../consumers/record.ts';
import { readAcceptedLoss } from '../election/lag.ts';
import { buildSlotName } from '../settings/primary-conninfo.ts';

/** Returns the steps that create missing slots of the other nodes. If a step fails, the next monitor tries again. */
export function createMissingSlots(answer: ServerStatus | undefined, call: AgentCall): readonly Step[] {
  const have = answer?.physicalSlots ?? [];
  return listPeerSlots(call).flatMap(({ name }) => (have.includes(name) ? [] : [{ do: 'create slot', name } as const]));
}

type PeerSlot = { readonly peer: string; readonly name: string };

function listPeerSlots(call: AgentCall): readonly PeerSlot[] {
  return call.parameters.replication_slot_name === ''
    ? []
    : listPeers(call).map((peer) => ({ peer, name: buildSlotName(peer, call) }));
}

/**
 * Returns the steps that create missing slots and recreate lost ones. A slot is lost when it has exceeded
 * max_slot_wal_keep_size: it retains no WAL, and its standby cannot stream. The attribute `slot` shows `missing` or
 * `lost` until the standby streams again.
 */
export function repairSlots(answer: ServerStatus, snapshot: Snapshot, call: AgentCall): readonly Step[] {
  return listPeerSlots(call).flatMap((slot) => {
    const repair = findSlotRepair(slot, answer, readSlotAttribute(slot.peer, snapshot, call));
    const recorded = isStreaming(slot.peer, answer) ? undefined : repair?.record;
    const steps = repair === undefined ? [] : [repair.step];
    const mustRecord = recorded !== undefined || isStreaming(slot.peer, answer);
    return [...(mustRecord ? recordSlotState(slot.peer, recorded, { snapshot, call }) : []), ...steps];
  });
}

type SlotRepair = { readonly record: 'lost' | 'missing'; readonly step: Step };

function findSlotRepair(
  { name }: PeerSlot,
  answer: ServerStatus,
  recorded: string | undefined,
): SlotRepair | undefined {
  const renew = { record: 'lost', step: { do: 'renew slot', name } } as const;
  if (answer.lostSlots.includes(name)) return renew;
  if (answer.physicalSlots.includes(name)) return undefined;
  return recorded === 'lost' ? renew : { record: 'missing', step: { do: 'create slot', name } };
}

function readSlotAttribute(peer: string, snapshot: Snapshot, call: AgentCall): string | undefined {
  return readAttribute(snapshot, call, { node: peer, key: 'slot' });
}

/**
 * Returns the step that records the state of a node's slot. Nothing is recorded for an offline node, whose standby does
 * not run.
 */
function recordSlotState(peer: string, value: string | undefined, { snapshot, call }: RuleArguments): readonly Step[] {
  const isOnline = findNode(snapshot, peer)?.online === true;
  return value === undefined || isOnline ? setAttribute(snapshot, call, { node: peer, key: 'slot', value }) : [];
}

function isStreaming(peer: string, { senders }: ServerStatus): boolean {
  return senders.some((row) => row.applicationName.toLowerCase() === peer && row.state === 'STREAMING');
}

/** The steps that drop slots on a standby, and the reason if logical slots are among them. */
export type SlotCleanup = { readonly steps: readonly Step[]; readonly because?: Reason };

/**
 * Returns the steps that drop leftover slots on a standby. A former primary leaves two kinds: the physical slots for
 * the other nodes, and the slots of its consumers.
 */
export function dropLeftoverSlots(answer: ServerStatus, { snapshot, call }: RuleArguments): SlotCleanup {
  const outdated = listOutdatedSlots({ snapshot, call });
  const strays = listLogicalSlotsToDrop(answer, { snapshot, call }).filter(
    (name) => slotNamePattern.test(name) && !outdated.includes(name),
  );
  const conflicting = listConflictingLogicalSlots(answer, { snapshot, call }).filter((name) => !strays.includes(name));
  const steps: readonly Step[] = [
    ...[...listLeftoverPeerSlots(answer, call), ...strays].map((name) => ({ do: 'drop slot', name }) as const),
    ...[...new Set([...outdated, ...conflicting])].map(
      (name) => ({ do: 'drop slot', name, evenActive: true }) as const,
    ),
  ];
  if (strays.length === 0) return { steps };
  const why = call.parameters.logical_slots === 'drop' ? 'logical_slots=drop' : 'the disk is nearly full';
  return { steps, because: { code: 'LOGICAL_SLOTS_DROPPED', names: strays.join(', '), why } };
}

function listLeftoverPeerSlots({ physicalSlots }: ServerStatus, call: AgentCall): readonly string[] {
  return listPeerSlots(call).flatMap(({ name }) => (physicalSlots.includes(name) ? [name] : []));
}

/**
 * Returns the inactive logical slots that this standby must drop. The standby drops all of them if the disk is nearly
 * full, or with logical_slots=drop. Returns none while there is no primary, because this node may have been the last
 * primary. Only this node's slots would then have the positions of the subscribers.
 */
function listLogicalSlotsToDrop(
  { strayLogicalSlots }: ServerStatus,
  { snapshot, call }: RuleArguments,
): readonly string[] {
  const mustDrop = isDiskNearlyFull(snapshot) || call.parameters.logical_slots === 'drop';
  return mustDrop && findPromotedNode(snapshot) !== undefined ? strayLogicalSlots : [];
}

/**
 * Returns this standby's own logical slots that have the same name as a failover slot of the primary. One such name
 * conflict stops PostgreSQL's synchronisation of all slots. Such a slot may still be active, if its subscriber
 * connected to this node before the virtual IP moved.
 */
function listConflictingLogicalSlots({ logicalSlots }: ServerStatus, context: RuleArguments): readonly string[] {
  const primary = findPromotedNode(context.snapshot);
  if (primary === undefined || logicalSlots === undefined) return [];
  const synchronised = readRecordedLogicalSlots(primary, context);
  return logicalSlots.own.filter((name) => slotNamePattern.test(name) && synchronised.includes(name));
}

/** Returns true if less than a tenth of the file system of pg_wal is free, so that the server would soon stop. */
function isDiskNearlyFull({ walDisk }: Snapshot): boolean {
  return walDisk !== undefined && walDisk.freeBytes * 10 < walDisk.bytes;
}

/** Returns the names of the logical failover slots that a node has recorded in its attribute `logicalSlots`. */
function readRecordedLogicalSlots(node: string, { snapshot, call }: RuleArguments): readonly string[] {
  return (readAttribute(snapshot, call, { node, key: 'logicalSlots' }) ?? '').split(' ').filter(Boolean);
}

/**
 * Returns the step that records the primary's logical failover slots. Standbys, the next primary and `cfha switchover`
 * read that list.
 */
export function recordLogicalSlots(answer: ServerStatus, context: RuleArguments): readonly Step[] {
  return recordFailoverSlots('logicalSlots', answer, context);
}

/**
 * Returns the step that records the logical slots with which subscribers can continue on this standby. The attribute is
 * transient, because a permanent attribute would raise the version of this standby's CIB. The highest version wins when
 * partitions merge, so that outdated copy could replace the primary's (docs/internals/safety-proof.md, section "Going
 * alone").
 */
export function recordSynchronisedSlots(answer: ServerStatus, context: RuleArguments): readonly Step[] {
  return recordFailoverSlots('synchronisedSlots', answer, context);
}

function recordFailoverSlots(
  key: 'logicalSlots' | 'synchronisedSlots',
  { logicalSlots }: ServerStatus,
  { snapshot, call }: RuleArguments,
): readonly Step[] {
  if (logicalSlots === undefined) return [];
  const value = logicalSlots.failover
    .filter((name) => slotNamePattern.test(name))
    .toSorted()
    .join(' ');
  return setOwnAttribute(snapshot, call, { key, value: value === '' ? undefined : value });
}

/**
 * Returns the steps by which a new primary moves the list of logical failover slots to its own node attribute. Also
 * returns a warning if the new primary lacks some of the slots. The subscribers of missing slots have stopped.
 */
export function takeOverLogicalSlots(answer: ServerStatus | undefined, { snapshot, call }: RuleArguments): SlotCleanup {
  if (answer?.logicalSlots === undefined) return { steps: [] };
  // If an administrator has accepted an unlimited loss, a subscriber may be ahead of this node. The slots are dropped:
  // if a slot remained, the subscriber would skip the next commits without an error.
  const isAnyLossAccepted = readAcceptedLoss(snapshot, call) === Infinity;
  const dropped = isAnyLossAccepted ? answer.logicalSlots.failover.filter((name) => slotNamePattern.test(name)) : [];
  const failover = answer.logicalSlots.failover.filter((name) => !dropped.includes(name));
  const before = listPeers(call).flatMap((peer) => readRecordedLogicalSlots(peer, { snapshot, call }));
  const names = [...new Set([...before, ...dropped].filter((name) => !failover.includes(name)))].join(', ');
  const steps = [
    ...dropped.map((name): Step => ({ do: 'drop slot', name, evenActive: true })),
    ...recordLogicalSlots({ ...answer, logicalSlots: { ...answer.logicalSlots, failover } }, { snapshot, call }),
    ...listPeers(call).flatMap((node) => setAttribute(snapshot, call, { node, key: 'logicalSlots', value: undefined })),
    ...setOwnAttribute(snapshot, call, { key: 'synchronisedSlots', value: undefined }),
  ];
  return names === '' ? { steps } : { steps, because: { code: 'CHANGES_MISSED', names } };
}

/** Returns the first node with an invalid or duplicate slot name, and the reason; undefined if there is none. */
export function findSlotNameProblem(call: AgentCall): { readonly node: string; readonly why: string } | undefined {
  if (call.parameters.replication_slot_name === '') return undefined;
  const named = [...new Set(call.members)].map((node) => ({ node, name: buildSlotName(node, call) }));
  for (const [at, { node, name }] of named.entries()) {
    const twin = named.slice(0, at).find((other) => other.name === name);
    if (twin !== undefined) return { node, why: `${name} is the slot of ${twin.node} too` };
    if (name.length > 63) return { node, why: `${name} has ${name.length} bytes, the limit is 63` };
    if (!slotNamePattern.test(name)) return { node, why: `${name} may contain only lower-case letters, digits and _` };
  }
  return undefined;
}
