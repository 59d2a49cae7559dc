// Decides how long a start waits for the primary. Pacemaker begins no transition while an action is pending, so a start
// that waits for a failed primary prevents that primary's recovery. docs/decisions/0010.
import { exitAfter, lookAgainAfter, waitOrFail, type Decision, type RuleArguments } from '../../decision.ts';
import { listPeers } from '../../invocation.ts';
import type { Reason } from '../../reasons.ts';
import { findPromotedNode, type Snapshot } from '../../snapshot.ts';
import type { Step } from '../../steps.ts';
import { findNode, readAttribute, setOwnAttribute } from '../attributes.ts';
import { banBeforeStart } from '../promotion-score.ts';
import { isTimeUp } from '../recovery/progress.ts';
import { isEligibleDataStatus } from '../sync/standby-record.ts';

/** The pause of an action that must notice a failure of the primary. */
export const watchPrimaryStep: Step = { do: 'wait', ms: 500, rereadsCib: true };

/** A failed primary may keep its role until Pacemaker demotes it. */
export function hasWorkingPrimary(snapshot: Snapshot): boolean {
  const primary = findPromotedNode(snapshot);
  return primary !== undefined && findNode(snapshot, primary)?.isFailing !== true;
}

/** Returns true if Pacemaker has yet to stop the last primary after a failure, or to fence its node. */
export function isPrimaryLost({ snapshot, call }: RuleArguments): boolean {
  if (hasWorkingPrimary(snapshot)) return false;
  return listPeers(call).some((node) => {
    const { role, isFailing, inMembership, expected } = findNode(snapshot, node) ?? {};
    const wasPrimary = role === 'Promoted' || readAttribute(snapshot, call, { node, key: 'dataStatus' }) === 'LATEST';
    return wasPrimary && (isFailing === true || (inMembership === false && expected === 'member'));
  });
}

/** Returns true if an online node may become the primary, and no election needs this node. */
function expectsOtherPrimary({ snapshot, call }: RuleArguments): boolean {
  const isEligible = (node: string): boolean =>
    isEligibleDataStatus(readAttribute(snapshot, call, { node, key: 'dataStatus' }), call);
  return (
    !isEligible(call.node) &&
    listPeers(call).some((node) => findNode(snapshot, node)?.online === true && isEligible(node))
  );
}

/**
 * The rule for a start that has got no answer from the primary; undefined if there is no primary to wait for. Only the
 * background job waits for the next primary. `because`: why the start fails if a working primary never answers.
 */
export function awaitPrimaryAnswer(because: Reason, context: RuleArguments): Decision | undefined {
  const { snapshot, call } = context;
  if (hasWorkingPrimary(snapshot)) return waitOrFail(() => because, { rereadsCib: true })(snapshot, call);
  if (!expectsOtherPrimary(context)) return undefined;
  if (snapshot.isJob === true) return isTimeUp(context) ? undefined : lookAgainAfter(watchPrimaryStep);
  if (snapshot.background !== true || !isPrimaryLost(context)) return undefined;
  const stopped = setOwnAttribute(snapshot, call, { key: 'status', value: 'STOP' });
  return exitAfter('success', [...stopped, ...banBeforeStart(context), { do: 'start rejoin' }], {
    code: 'NODE_REJOINING',
  });
}

/** Returns true if this action must end soon, because Pacemaker waits for it before it recovers the primary. */
export function delaysPrimaryRecovery(context: RuleArguments): boolean {
  return context.snapshot.isJob !== true && isPrimaryLost(context);
}
