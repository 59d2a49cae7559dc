// Decides which standbys must have a change before the primary sends it to logical subscribers (the logical wait). The
// primary waits for every standby whose attribute `data-status` allows a promotion. So no subscriber has rows that the
// next primary lacks. The wait for a lost standby ends only when that standby certainly cannot be promoted
// (record-proof.ts). docs/decisions/0024 has the order of the steps.
import type { ServerStatus, StandbySender } from '../../../lib/postgres/server/queries.ts';
import { listPeers } from '../../invocation.ts';
import type { RuleArguments } from '../../decision.ts';
import type { Reason } from '../../reasons.ts';
import type { Step } from '../../steps.ts';
import { readAttribute } from '../attributes.ts';
import { findOverridingLogicalWait } from '../settings/overrides.ts';
import { buildSlotName } from '../settings/primary-conninfo.ts';
import {
  changeAwaitedSlots,
  getAwaitedSlots,
  hasUnloadedAwaitedSlots,
  listAbsentAwaitedPeers,
  reloadAwaitedSlotsSteps,
} from './logical-wait.ts';
import { findWhyPeerMayBePromoted, listStreamingPeers } from './record-proof.ts';
import { isEligibleDataStatus } from './standby-record.ts';
import { awaitSyncPoint, deleteSyncPoint } from './sync-point.ts';

type PrimaryContext = RuleArguments & { readonly answer: ServerStatus };

/**
 * The steps that make logical replication wait for a standby, and when to take the next snapshot. `settling` means
 * after a short wait, because the standby is catching up.
 */
type LogicalWaitPlan = { readonly steps: readonly Step[]; readonly again: 'at once' | 'settling' };

/**
 * Returns the steps that are needed before a streaming standby is recorded as promotable. Logical replication must wait
 * for the standby, and the standby must have all WAL that was written before that wait started. Returns undefined if
 * both conditions are met, if the standby does not stream, or if logical replication cannot wait for the standby.
 */
export function admitToLogicalWait(
  peer: string,
  sender: StandbySender | undefined,
  seen: PrimaryContext,
): LogicalWaitPlan | undefined {
  if (sender?.state !== 'STREAMING' || !canAwaitStandby(peer, seen)) return undefined;
  const slots = getAwaitedSlots(seen.snapshot);
  const slot = buildSlotName(peer, seen.call);
  if (!slots.includes(slot))
    return { steps: [...deleteSyncPoint(peer, seen), ...changeAwaitedSlots([...slots, slot])], again: 'at once' };
  return isRecordedPromotable(peer, seen) ? undefined : awaitEarlierWal(peer, sender, seen);
}

/**
 * Returns true if logical replication can wait for this standby. If the agent cannot change synchronized_standby_slots,
 * the standby still becomes promotable, because a failover matters more than a subscriber.
 */
function canAwaitStandby(peer: string, { snapshot, call, answer }: PrimaryContext): boolean {
  return (
    answer.logicalSlots?.active.includes(buildSlotName(peer, call)) === true &&
    findOverridingLogicalWait(snapshot, call) === undefined
  );
}

function isRecordedPromotable(peer: string, { snapshot, call }: RuleArguments): boolean {
  const dataStatus = readAttribute(snapshot, call, { node: peer, key: 'dataStatus' });
  return dataStatus !== undefined && isEligibleDataStatus(dataStatus, call);
}

/**
 * Returns the steps that wait until the standby has all WAL that subscribers may have received before the wait started.
 * Returns undefined if the standby has that WAL.
 */
function awaitEarlierWal(peer: string, { flushed }: StandbySender, seen: PrimaryContext): LogicalWaitPlan | undefined {
  if (hasUnloadedAwaitedSlots(seen.answer, seen.snapshot)) return { steps: reloadAwaitedSlotsSteps, again: 'settling' };
  // In synchronous mode no wait is needed here. Before the standby is recorded as synchronous, it must flush all WAL
  // written before commits started to wait for it. Commits start to wait later than subscribers, so that WAL includes
  // what subscribers have received.
  if (seen.call.parameters.rep_mode === 'sync') return undefined;
  const waitSteps = awaitSyncPoint(peer, { flushed: [flushed], needed: 1 }, seen);
  return waitSteps === undefined ? undefined : { steps: waitSteps, again: 'settling' };
}

/** The steps that end the wait for lost standbys, and the reason if the wait for a standby must continue. */
type ReleaseResult = { readonly steps: readonly Step[]; readonly because?: Reason };

/**
 * Returns the steps after which logical replication no longer waits for standbys that do not stream and cannot be
 * promoted.
 */
export function releaseLogicalWait({ answer, ...context }: PrimaryContext): ReleaseResult {
  const { snapshot, call } = context;
  const foreign = findOverridingLogicalWait(snapshot, call);
  if (foreign !== undefined) {
    const effect = `It is "${foreign.slots}", so subscribers may stop or get ahead of a new primary`;
    const settings = 'synchronized_standby_slots';
    return { steps: [], because: { code: 'SETTINGS_OVERRULED', place: foreign.place, settings, effect } };
  }
  const absent = listAbsentAwaitedPeers(listStreamingPeers(context), context).map((peer) => ({
    slot: buildSlotName(peer, call),
    peer,
    why: findWhyPeerMayBePromoted(peer, context),
  }));
  const own = listPeers(call).map((peer) => buildSlotName(peer, call));
  const released = absent.filter(({ why }) => why === undefined).map(({ slot }) => slot);
  const slots = getAwaitedSlots(snapshot);
  const rest = slots.filter((slot) => own.includes(slot) && !released.includes(slot));
  const [held] = absent.flatMap(({ peer, why }) => (why === undefined ? [] : [{ peer, why }]));
  const because: Pick<ReleaseResult, 'because'> =
    held === undefined ? {} : { because: { code: 'LOGICAL_WAIT', ...held } };
  if (rest.length < slots.length) return { steps: changeAwaitedSlots(rest), ...because };
  return { steps: hasUnloadedAwaitedSlots(answer, snapshot) ? reloadAwaitedSlotsSteps : [], ...because };
}
