// Frees the connections of a standby that a failover needs, if clients have taken them all. The agent ends every session, not just one. A
// client that leaks would take that one again, and the application needs connections on its next primary.
import { calculateElapsedMs, lookAgainAfter, waitOrFail, type Decision, type RuleArguments } from '../../decision.ts';
import type { AgentCall } from '../../invocation.ts';
import { classifyServer, describeServerFailure, hasPromotedNode, type Snapshot } from '../../snapshot.ts';
import { countsInElection } from '../readers.ts';

/** The attempts become rarer. Each snapshot follows its attempt closely, before the clients are back. */
function freeConnections(context: RuleArguments): Decision {
  const ms = Math.round(Math.min(calculateElapsedMs(context) / 2, context.snapshot.remainingMs / 2, maxPauseMs));
  return lookAgainAfter({ do: 'wait', ms }, { do: 'end sessions' }, { do: 'wait', ms: 100 });
}

const maxPauseMs = 3000;
/** How long a monitor or notification tries to get a session. */
const electionAttemptMs = 5000;

/** Returns the decision to end the sessions if they keep this standby out of an election; undefined otherwise. */
export function freeConnectionsForElection(context: RuleArguments): Decision | undefined {
  const { snapshot, call } = context;
  if (classifyServer(snapshot) !== 'full' || !snapshot.standbySignal || call.probe) return undefined;
  const isNeeded = !hasPromotedNode(snapshot) && countsInElection(call.node, context);
  return isNeeded && calculateElapsedMs(context) < Math.min(electionAttemptMs, call.timeoutMs / 2)
    ? freeConnections(context)
    : undefined;
}

const awaitSession = waitOrFail((snapshot) => ({
  code: 'UNANSWERED',
  state: 'full',
  message: describeServerFailure(snapshot),
}));

/** The rule for a promotion of a server without a free connection. */
export function freeConnectionsForPromotion(snapshot: Snapshot, call: AgentCall): Decision {
  const decision = awaitSession(snapshot, call);
  return decision.then === 'look again' ? freeConnections({ snapshot, call }) : decision;
}
