// Decides what the primary records about the slots of consumers outside the cluster, and what a former primary does
// with its own. docs/decisions/0018
import type { ServerStatus } from '../../../lib/postgres/server/queries.ts';
import type { StoredSlot } from '../../../lib/postgres/slots/stored.ts';
import {
  formatConsumerSlots,
  formatSlotNames,
  parseConsumerSlots,
  retentionSlotName,
  type ConsumerSlot,
} from '../../../meta/consumer-slots.ts';
import { parseWalSources } from '../../../meta/wal/unsent.ts';
import type { RuleArguments } from '../../decision.ts';
import { listPeers } from '../../invocation.ts';
import type { Reason } from '../../reasons.ts';
import { findPromotedNode, isTurnedOffIn } from '../../snapshot.ts';
import { overlapWrites, type Step } from '../../steps.ts';
import { readAttribute, setAttribute, setOwnAttribute } from '../attributes.ts';
import { buildSlotName } from '../settings/primary-conninfo.ts';

type RecordKey = 'consumerSlots' | 'lostSlots';

export function readSlotRecord(node: string, key: RecordKey, context: RuleArguments): readonly ConsumerSlot[] {
  return parseConsumerSlots(readAttribute(context.snapshot, context.call, { node, key }));
}

function listOwnConsumerSlots({ snapshot, call }: RuleArguments): readonly StoredSlot[] {
  const ofNodes = call.parameters.replication_slot_name === '' ? [] : call.members.map((n) => buildSlotName(n, call));
  return (snapshot.slots ?? []).filter(({ name }) => name !== retentionSlotName && !ofNodes.includes(name));
}

const includesSlot = (slots: readonly ConsumerSlot[], { name }: ConsumerSlot): boolean =>
  slots.some((one) => one.name === name);

/** The nodes whose files this node can fetch. Its watcher also names this node itself. */
export function listFileSources({ snapshot, call }: RuleArguments): readonly string[] {
  return parseWalSources(readAttribute(snapshot, call, { node: call.node, key: 'walSources' }));
}

/** Without a watcher, slots stay where they are, as with `pgsql`. */
const hasWatcher = (context: RuleArguments): boolean => listFileSources(context).includes(context.call.node);

function writeOwnRecord(key: RecordKey, slots: readonly ConsumerSlot[], context: RuleArguments): readonly Step[] {
  return setOwnAttribute(context.snapshot, context.call, { key, value: formatConsumerSlots(slots) });
}

/** For a primary that has shut down: returns the step that records a slot which is newer than its last monitor. */
export function recordLastConsumerSlots(context: RuleArguments): readonly Step[] {
  const { snapshot, call } = context;
  const isLast = readAttribute(snapshot, call, { node: call.node, key: 'dataStatus' }) === 'LATEST';
  if (!isLast || snapshot.cleanShutdown !== true) return [];
  const valid = listOwnConsumerSlots(context).filter(({ isValid }) => isValid);
  return writeOwnRecord('consumerSlots', valid, context);
}

function deletePeerRecords({ snapshot, call }: RuleArguments): readonly Step[] {
  return listPeers(call).flatMap((node) =>
    (['consumerSlots', 'lostSlots'] as const).flatMap((key) =>
      setAttribute(snapshot, call, { node, key, value: undefined }),
    ),
  );
}

/**
 * Returns the steps by which the primary records its slots in place of its predecessor's, and a warning about those
 * that it lacks. A promotion takes these steps before a consumer can create a new slot of the same name. `dropped`: the
 * slots that earlier steps drop.
 */
export function recordConsumerSlots(
  context: RuleArguments,
  dropped: readonly string[] = [],
): { readonly steps: readonly Step[]; readonly because?: Reason } {
  const { call } = context;
  const present = listOwnConsumerSlots(context).filter(({ name, isValid }) => isValid && !dropped.includes(name));
  const before = listPeers(call).flatMap((peer) => readSlotRecord(peer, 'consumerSlots', context));
  const missing = before.filter((slot) => !includesSlot(present, slot));
  // A physical consumer names the WAL that it needs, and gets an error if that is gone. So a new slot hides no gap.
  const renewed = hasWatcher(context) ? missing.filter(({ isLogical }) => !isLogical) : [];
  const lost = missing.filter((slot) => !includesSlot(renewed, slot));
  const earlier = call.members.flatMap((node) => readSlotRecord(node, 'lostSlots', context));
  const loss = writeOwnRecord('lostSlots', [...earlier, ...lost], context);
  const steps = [
    ...renewed.map(({ name }): Step => ({ do: 'create slot', name, reservesWal: true })),
    ...loss,
    ...overlapWrites([
      ...writeOwnRecord('consumerSlots', [...present, ...renewed], context),
      // The write of the loss may fail, so the former records stay until a monitor has seen it.
      ...(loss.length === 0 ? deletePeerRecords(context) : []),
    ]),
  ];
  return lost.length === 0 ? { steps } : { steps, because: { code: 'CHANGES_MISSED', names: formatSlotNames(lost) } };
}

/**
 * With logical_slots=synchronised, returns the steps that make standbys synchronise the slots that were created without
 * the option `failover`. PostgreSQL changes only a slot that no consumer is reading.
 */
export function enableSlotFailover(answer: ServerStatus | undefined, context: RuleArguments): readonly Step[] {
  if (answer?.logicalSlots === undefined || isTurnedOffIn(context.snapshot, 'protect_slots')) return [];
  return listOwnConsumerSlots(context)
    .filter(({ name, isValid, isFailover }) => isValid && !isFailover && answer.strayLogicalSlots.includes(name))
    .map(({ name }) => ({ do: 'enable slot failover', name }));
}

/** Returns the step that marks a primary's slots, before its data become a standby's. */
export function markPrimarySlots(context: RuleArguments): readonly Step[] {
  const names = listOwnConsumerSlots(context).flatMap(({ name, isOfPrimary }) => (isOfPrimary ? [] : name));
  return context.snapshot.standbySignal || names.length === 0 ? [] : [{ do: 'mark slots', names }];
}

/**
 * Returns the slots that this standby has from a time as the primary, once another node has completed its promotion.
 * They would retain WAL, and nothing keeps the rows that they need. PostgreSQL itself updates a synchronised one.
 */
export function listOutdatedSlots(context: RuleArguments): readonly string[] {
  const { snapshot, call } = context;
  const primary = findPromotedNode(snapshot);
  if (primary === undefined || primary === call.node) return [];
  if (readAttribute(snapshot, call, { node: primary, key: 'status' }) !== 'PRI') return [];
  const replaced = readSlotRecord(primary, 'consumerSlots', context);
  return listOwnConsumerSlots(context)
    .filter((slot) => slot.isOfPrimary && !slot.isSynced && (hasWatcher(context) || includesSlot(replaced, slot)))
    .map(({ name }) => name);
}
