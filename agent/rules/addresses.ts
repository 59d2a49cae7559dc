// Decides when clients may reach this node's server at the primary's addresses. Pacemaker stops an address only after
// the demotion, which has then started a standby. docs/decisions/0064.
import type { Decision, RuleArguments } from '../decision.ts';
import { classifyServer, getServerStatus, isTurnedOffIn, type AddressFacts, type Snapshot } from '../snapshot.ts';
import type { Step } from '../steps.ts';
import { readAttribute } from './attributes.ts';
import { formatTimelineId } from './election/timeline-record.ts';

/** Adds the steps that concern the primary's addresses to a decision. */
export function addAddressSteps(action: string, decision: Decision, snapshot: Snapshot): Decision {
  const { addresses } = snapshot;
  if (addresses === undefined) return decision;
  const opens = decision.then !== 'look again' && isClosureOver(action, snapshot, addresses);
  const steps: readonly Step[] = [
    ...(['demote', 'stop'].includes(action) ? removeEarlyAddresses(decision, addresses) : []),
    ...(['demote', 'start'].includes(action) ? closeBeforeStart(decision.steps, addresses) : decision.steps),
  ];
  return { ...decision, steps: opens ? [...steps, { do: 'open addresses' }] : steps };
}

/** Returns true for the last snapshot of a promotion, which follows the record of the new timeline. */
export function needsDueAddresses(action: string, { snapshot, call }: RuleArguments): boolean {
  const answer = getServerStatus(snapshot);
  if (action !== 'promote' || answer?.inRecovery !== false || isTurnedOffIn(snapshot, 'add_address_early'))
    return false;
  return readAttribute(snapshot, call, { node: call.node, key: 'timeline' }) === formatTimelineId(answer);
}

/**
 * Returns the steps that admit the clients of a new primary. Every record that safety needs must precede them.
 * docs/decisions/0065.
 */
export function addEarlyAddresses({ addresses }: Snapshot): readonly Step[] {
  return (addresses?.due ?? []).map((one) => ({ do: 'add early address', ...one }));
}

/** The last decision removes them, because the last WAL of a shutdown may need them. */
function removeEarlyAddresses({ then }: Decision, { early = [] }: AddressFacts): readonly Step[] {
  return then === 'look again' ? [] : early.map((one) => ({ do: 'remove early address', ...one }));
}

function closeBeforeStart(steps: readonly Step[], { held = [] }: AddressFacts): readonly Step[] {
  return steps.flatMap((step): readonly Step[] =>
    step.do === 'start server' && held.length > 0 ? [{ do: 'close addresses', addresses: held }, step] : [step],
  );
}

/**
 * A closure ends with the standby, or when the addresses have left. A primary may refuse the agent, so its files decide
 * too.
 */
function isClosureOver(action: string, snapshot: Snapshot, { held, isClosed }: AddressFacts): boolean {
  if (!isClosed) return false;
  if (held?.length === 0) return true;
  const state = classifyServer(snapshot);
  return state === 'stopped' ? action === 'stop' : state !== 'standby' && !snapshot.standbySignal;
}
