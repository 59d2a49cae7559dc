// A promotion with `--accept-loss all` may reuse the number of a timeline that it gives up, and PostgreSQL cannot tell
// the two apart. So before that promotion, each node that may have the former timeline is marked, and its server is
// stopped. That node's next start compares the data.
import type { ServerStatus } from '../../../lib/postgres/server/queries.ts';
import { exit, exitAfter, lookAgainAfter, type Decision, type RuleArguments } from '../../decision.ts';
import { isReplicated, listPeers } from '../../invocation.ts';
import type { Step } from '../../steps.ts';
import { findNode, setAttribute } from '../attributes.ts';
import { hasPromotedRole } from '../recovery/progress.ts';
import { formatRecoveryConf } from '../settings/recovery-conf.ts';
import { stopServer } from '../stop.ts';
import { hasGivenUpMark } from './given-up-mark.ts';
import { readAcceptedLoss } from './lag.ts';
import { findNodePromotedAfterServer, hasRogueData } from './timeline-record.ts';

/** The part of the action's time that is kept for the promotion itself. */
const promotionReserveMs = 3000;

/**
 * Returns the decision to mark other nodes, or to wait for their servers to stop; undefined if the promotion may
 * continue.
 */
export function stopPeersOfGivenUpTimelines(answer: ServerStatus, context: RuleArguments): Decision | undefined {
  const { snapshot, call } = context;
  if (readAcceptedLoss(snapshot, call) !== Infinity) return undefined;
  const runs = (peer: string): boolean => findNode(snapshot, peer)?.role !== undefined;
  // A stopped node may have a promotion that this CIB has missed. Had such a node started, it would follow no primary
  // (`hasRogueData`).
  const knowsOtherHistory = findNodePromotedAfterServer(answer, context) !== undefined || hasRogueData(context);
  const marks = listPeers(call)
    .filter((peer) => knowsOtherHistory || !runs(peer))
    .flatMap((node) => setAttribute(snapshot, call, { node, key: 'givenUp', value: 'yes', must: true }));
  // A peer may have started just before its mark. Only a CIB that has the mark surely has that start too.
  if (marks.length > 0) return lookAgainAfter(...marks, { do: 'wait', ms: 100, rereadsCib: true });
  const peer = listPeers(call).find((other) => runs(other) && hasGivenUpMark(other, context));
  if (peer === undefined) return undefined;
  return snapshot.remainingMs > promotionReserveMs
    ? lookAgainAfter({ do: 'wait', ms: 500, rereadsCib: true })
    : exit('generic', { code: 'GIVEN_UP_RUNS', peer });
}

/**
 * The rule for a recurring monitor of a marked node, in any state of its server; undefined for other nodes. The monitor
 * stops the server itself, because Pacemaker orders no stop before the waiting promotion has ended. That promotion sees
 * the result in the CIB.
 */
export function stopMarkedServer(context: RuleArguments): Decision | undefined {
  const { snapshot, call } = context;
  const isMarked = isReplicated(call) && hasGivenUpMark(call.node, context);
  if (!isMarked || call.probe || snapshot.job?.state === 'runs' || hasPromotedRole(context)) return undefined;
  if (snapshot.postmaster !== undefined) return stopServer(snapshot, call);
  const content = formatRecoveryConf(call, { isolated: true });
  const isolate: Step = { do: 'write file', file: 'recovery.conf', content };
  return exitAfter('notRunning', [isolate], { code: 'COMPARE_FIRST' });
}
