// A primary whose agent has no session cannot see which standby streams. So an asynchronous standby reports that it has
// lost its WAL receiver, and the primary's monitor records it as out. A primary that has failed records nothing, so its
// standby stays promotable.
import type { ServerStatus } from '../../../lib/postgres/server/queries.ts';
import type { RuleArguments } from '../../decision.ts';
import { findPromotedNode } from '../../snapshot.ts';
import type { Step } from '../../steps.ts';
import { readAttribute, setOwnAttribute } from '../attributes.ts';

/** The time that a standby gets to connect again, because such a primary cannot make it promotable again. */
const graceSeconds = 30;
const overdue = 'overdue';

export function hasLostReceiver(node: string, { snapshot, call }: RuleArguments): boolean {
  return readAttribute(snapshot, call, { node, key: 'receiverLost' }) === overdue;
}

/** Returns the step that writes or deletes this standby's attribute `receiverLost`. */
export function recordLostReceiver({ walReceiver }: ServerStatus, context: RuleArguments): readonly Step[] {
  const isUnseen = !walReceiver && context.call.parameters.rep_mode === 'async' && isPrimaryKeptOut(context);
  return setOwnAttribute(context.snapshot, context.call, {
    key: 'receiverLost',
    value: isUnseen ? timeLoss(context) : undefined,
  });
}

function isPrimaryKeptOut({ snapshot, call }: RuleArguments): boolean {
  const node = findPromotedNode(snapshot);
  return (
    node !== undefined && /^(LOGIN_REFUSED|FULL):/.test(readAttribute(snapshot, call, { node, key: 'obstacle' }) ?? '')
  );
}

function timeLoss({ snapshot, call }: RuleArguments): string {
  const now = Math.floor(snapshot.nowMs / 1000);
  const since = readAttribute(snapshot, call, { node: call.node, key: 'receiverLost' }) ?? `${now}`;
  // The clock may have jumped back.
  return since !== overdue && Math.abs(now - Number(since)) < graceSeconds ? since : overdue;
}
