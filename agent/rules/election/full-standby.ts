// Frees the connections of a standby that a failover needs, if clients have taken them all. The agent ends every
// session, not just one. A client that leaks would take that one again, and the application needs connections on its
// next primary.
import { calculateElapsedMs, lookAgainAfter, waitOrFail, type Decision, type RuleArguments } from '../../decision.ts';
import type { AgentCall } from '../../invocation.ts';
import {
  classifyServer,
  describeServerFailure,
  hasPromotedNode,
  isTurnedOffIn,
  type Snapshot,
} from '../../snapshot.ts';
import { readAttribute } from '../attributes.ts';
import { countsInElection, listElectionPeers } from '../readers.ts';
import { isEligibleDataStatus } from '../sync/standby-record.ts';
import { findMissingNodesReason } from './eligibility.ts';
import { readAcceptedLoss } from './lag.ts';
import { readPublishedPosition } from './published-wal-end.ts';
import { isAwaitedByComparison, readPublishedHistories } from './wal-completeness.ts';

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
  const isNeeded = !hasPromotedNode(snapshot) && countsInElection(call.node, context) && mayEndSessions(context);
  return isNeeded && calculateElapsedMs(context) < Math.min(electionAttemptMs, call.timeoutMs / 2)
    ? freeConnections(context)
    : undefined;
}

/** While the region waits for an absent node or for its administrator, the readers keep their sessions. */
function mayEndSessions(context: RuleArguments): boolean {
  const { snapshot, call } = context;
  if (isTurnedOffIn(snapshot, 'end_standby_sessions')) return false;
  const isEligible = (node: string) =>
    isEligibleDataStatus(readAttribute(snapshot, call, { node, key: 'dataStatus' }), call);
  const hasPosition = (node: string) => readPublishedPosition(node, context) !== undefined;
  if (isEligible(call.node)) return !hasPosition(call.node) || findMissingNodesReason(context) === undefined;
  if (readAcceptedLoss(snapshot, call) >= 0) return true;
  // A node that publishes its history without a position has found that its record does not elect it.
  const compared = Object.keys(readPublishedHistories(context));
  const mayBeElected = (node: string) => isEligible(node) && (hasPosition(node) || !compared.includes(node));
  return !listElectionPeers(context).some(mayBeElected) && isAwaitedByComparison(context);
}

const awaitSession = waitOrFail((snapshot) => ({
  code: 'SERVER_SILENT',
  state: 'full',
  message: describeServerFailure(snapshot),
}));

/** The rule for a promotion of a server without a free connection. */
export function freeConnectionsForPromotion(snapshot: Snapshot, call: AgentCall): Decision {
  const decision = awaitSession(snapshot, call);
  return decision.then === 'look again' && !isTurnedOffIn(snapshot, 'end_standby_sessions')
    ? freeConnections({ snapshot, call })
    : decision;
}
