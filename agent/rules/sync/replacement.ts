// Decides when fit standbys replace an unfit one as the synchronous standby. The fit standby joins first, and the unfit
// one leaves afterwards, each in the usual order (standbys.ts). So commits never need fewer confirmations than before.
//
// Fitness is only a preference, for which no commit may wait. A replacement needs a standby that has nearly all WAL. It
// is taken back if that standby holds up commits, also after it is complete. The attribute `replacement` then keeps
// that standby from another attempt.
import type { RuleArguments } from '../../decision.ts';
import { listPeers } from '../../invocation.ts';
import { formatLsnDigits } from '../../../lib/postgres/wal/lsn.ts';
import type { Step } from '../../steps.ts';
import { findNode, readAttribute, setAttribute } from '../attributes.ts';
import { isFitStandby, isUnfit } from '../fitness.ts';
import { findStreamingSender, hasNearlyAllWal } from './catch-up.ts';
import { isSynchronousNode } from './standby-record.ts';
import { getSyncNames, hasExternalStandbys } from './sync-names.ts';

/** A replacement fails if commits wait longer than this for the preferred standby. */
export const maxReplacementWaitMs = 3000;

/**
 * A failed replacement is remembered while any standby is unfit, and at least this long, because a mark may come and
 * go.
 */
export const minFailureMemoryMs = 3_600_000;

type Attempt = { readonly state: 'since' | 'failed'; readonly ageMs: number };

function readAttempt(node: string, { snapshot, call }: RuleArguments): Attempt | undefined {
  const [, state, at] =
    /^(since|failed) (\d+)$/.exec(readAttribute(snapshot, call, { node, key: 'replacement' }) ?? '') ?? [];
  return state === 'since' || state === 'failed' ? { state, ageMs: Math.abs(snapshot.nowMs - Number(at)) } : undefined;
}

function confirmsLate(peer: string, { snapshot }: RuleArguments): boolean {
  return (findStreamingSender(peer, snapshot)?.flushLagMs ?? 0) > maxReplacementWaitMs;
}

function keepsUp(peer: string, context: RuleArguments): boolean {
  return hasNearlyAllWal(peer, context.snapshot) && !confirmsLate(peer, context);
}

/** Returns true while commits wait for both `peer` and the standby that it is to replace. */
function isJoining(peer: string, { snapshot, call }: RuleArguments): boolean {
  return call.parameters.synchronous_standbys === 0 && getSyncNames(snapshot).indexOf(peer) > 0;
}

/** A standby that hangs reports no lag. It shows by the WAL that it does not confirm. */
function isJoinOverdue(peer: string, context: RuleArguments): boolean {
  const { snapshot, call } = context;
  const flushed = findStreamingSender(peer, snapshot)?.flushed;
  if (flushed === undefined) return true;
  const syncPoint = readAttribute(snapshot, call, { node: peer, key: 'syncPoint' }) ?? '';
  const isBehind = formatLsnDigits(flushed) < syncPoint || !hasNearlyAllWal(peer, snapshot);
  return isBehind && (readAttempt(peer, context)?.ageMs ?? 0) > maxReplacementWaitMs;
}

/** Returns true if commits wait for `peer` only because another standby, which keeps up, is unfit. */
function displacesFasterStandby(peer: string, context: RuleArguments): boolean {
  const { snapshot, call } = context;
  const names = getSyncNames(snapshot);
  const isPreferred = call.parameters.synchronous_standbys > 0 || readAttempt(peer, context) !== undefined;
  const isDisplaced = (node: string) => !names.includes(node) && isUnfit(node, context) && keepsUp(node, context);
  return isPreferred && names.includes(peer) && listPeers(call).some(isDisplaced);
}

function hasFailed(peer: string, context: RuleArguments): boolean {
  if (readAttempt(peer, context)?.state === 'failed') return true;
  return isJoining(peer, context)
    ? confirmsLate(peer, context) || isJoinOverdue(peer, context)
    : confirmsLate(peer, context) && displacesFasterStandby(peer, context);
}

/** Returns true if `peer` is preferred to `other` as the only synchronous standby. */
function isPreferredTo(other: string, peer: string, context: RuleArguments): boolean {
  if (hasFailed(peer, context)) return false;
  if (isUnfit(other, context) && isFitStandby(peer, context)) return true;
  // Once it has started, taking a replacement back does not depend on the lag of the moment.
  return hasFailed(other, context) && (isJoining(peer, context) || confirmsLate(other, context));
}

/** Returns true if `peer` should take the place of the only standby in synchronous_standby_names. */
export function isReplacement(peer: string, context: RuleArguments): boolean {
  const names = getSyncNames(context.snapshot);
  const [other, ...more] = names.filter((name) => name !== peer);
  if (other === undefined || more.length > 0) return false;
  return isPreferredTo(other, peer, context) && (names.includes(peer) || keepsUp(peer, context));
}

/**
 * Returns true if a standby streams, but commits should wait for others instead. `streaming`: the nodes whose standbys
 * stream.
 */
export function isSpareStandby(peer: string, streaming: readonly string[], context: RuleArguments): boolean {
  if (!streaming.includes(peer) || hasExternalStandbys(context.call)) return false;
  const quorum = context.call.parameters.synchronous_standbys;
  const names = getSyncNames(context.snapshot);
  const current = names.filter((name) => name !== peer && streaming.includes(name) && isSynchronousNode(name, context));
  if (quorum > 0) {
    // A standby that has left does not return for a brief lag of the others.
    const fit = current.filter((name) => isFitStandby(name, context) && !hasFailed(name, context));
    return (
      isUnfit(peer, context) && fit.filter((name) => !names.includes(peer) || keepsUp(name, context)).length >= quorum
    );
  }
  // If the reason for a replacement ends halfway, the standby that was synchronous first stays.
  return current.some((name) =>
    names.indexOf(name) < names.indexOf(peer)
      ? !isReplacement(peer, context)
      : names.includes(peer) && isPreferredTo(peer, name, context) && keepsUp(name, context),
  );
}

/**
 * Returns the step that keeps the attribute `replacement` of a standby. The time of an attempt counts from its
 * sync-point.
 */
export function recordReplacement(peer: string, context: RuleArguments): readonly Step[] {
  const { snapshot, call } = context;
  const canReplace = call.parameters.rep_mode === 'sync' && !hasExternalStandbys(call);
  if (!canReplace || findNode(snapshot, peer)?.online !== true) return [];
  const known = readAttempt(peer, context);
  const state = selectAttemptState(peer, known, context);
  const value = state && `${state} ${Math.floor(snapshot.nowMs)}`;
  return state === known?.state ? [] : setAttribute(snapshot, call, { node: peer, key: 'replacement', value });
}

function selectAttemptState(
  peer: string,
  known: Attempt | undefined,
  context: RuleArguments,
): Attempt['state'] | undefined {
  if (known?.state === 'failed')
    return isAnyPeerUnfit(context) || known.ageMs < minFailureMemoryMs ? 'failed' : undefined;
  if (hasFailed(peer, context)) return 'failed';
  return isInPlaceOfUnfit(peer, known, context) ? 'since' : undefined;
}

function isAnyPeerUnfit(context: RuleArguments): boolean {
  return listPeers(context.call).some((node) => isUnfit(node, context));
}

function isInPlaceOfUnfit(peer: string, known: Attempt | undefined, context: RuleArguments): boolean {
  const { snapshot, call } = context;
  if (!isAnyPeerUnfit(context) || !getSyncNames(snapshot).includes(peer)) return false;
  const hasSyncPoint = readAttribute(snapshot, call, { node: peer, key: 'syncPoint' }) !== undefined;
  return known !== undefined || (isJoining(peer, context) && hasSyncPoint);
}
