// Decides when clients may reach this node's server at the primary's addresses. Pacemaker stops an address only after the demotion, which
// has then started a standby. docs/decisions/0064.
import type { Decision } from '../decision.ts';
import { classifyServer, type AddressFacts, type Snapshot } from '../snapshot.ts';
import type { Step } from '../steps.ts';

/** Adds the steps that concern the primary's addresses to a decision. */
export function addAddressSteps(action: string, decision: Decision, snapshot: Snapshot): Decision {
  const { addresses } = snapshot;
  if (addresses === undefined) return decision;
  const opens = decision.then !== 'look again' && addresses.isClosed && isClosureOver(action, snapshot, addresses);
  const steps =
    action === 'start' || action === 'demote' ? closeBeforeStart(decision.steps, addresses) : decision.steps;
  return { ...decision, steps: opens ? [...steps, { do: 'open addresses' }] : steps };
}

function closeBeforeStart(steps: readonly Step[], { held = [] }: AddressFacts): readonly Step[] {
  return steps.flatMap((step): readonly Step[] =>
    step.do === 'start server' && held.length > 0 ? [{ do: 'close addresses', addresses: held }, step] : [step],
  );
}

/** A closure ends with the standby, or when the addresses have left. A primary may refuse the agent, so its files decide too. */
function isClosureOver(action: string, snapshot: Snapshot, { held }: AddressFacts): boolean {
  if (held?.length === 0) return true;
  const state = classifyServer(snapshot);
  return state === 'stopped' ? action === 'stop' : state !== 'standby' && !snapshot.standbySignal;
}
