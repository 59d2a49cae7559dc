// Ensures that a switchover loses no commit. A demoted primary publishes its end of WAL in the node attribute
// `handover`, and the next primary must have all of that WAL.
import { formatLsnDigits } from '../../../lib/postgres/wal/lsn.ts';
import type { ServerStatus } from '../../../lib/postgres/server/queries.ts';
import type { AgentCall } from '../../invocation.ts';
import { calculateElapsedMs, exitAfter, lookAgainAfter, type Decision } from '../../decision.ts';
import type { Snapshot } from '../../snapshot.ts';
import type { Step } from '../../steps.ts';
import { setOwnAttribute } from '../attributes.ts';
import { recordLastConsumerSlots } from '../consumers/record.ts';
import { findMissingDemotionWal } from './eligibility.ts';
import { banThisNode, electPeer } from '../promotion-score.ts';

/**
 * How long a promotion waits for missing WAL after the old primary has ended. The WAL can still arrive over the network
 * or from the WAL archive.
 */
const maxWalWaitMs = 5000;
const pollMs = 50;
/**
 * The wait for WAL ends this many ms before the deadline. The agent needs that time to change the promotion scores and
 * report the refusal.
 */
const refusalReserveMs = 3000;

/**
 * Returns the steps that publish the end of WAL and the slots of a primary after its clean shutdown. After a crash, they
 * delete the end of WAL that was published earlier.
 */
export function publishHandover(snapshot: Snapshot, call: AgentCall): readonly Step[] {
  const at = snapshot.cleanShutdown === true ? snapshot.shutdownAt : undefined;
  const value = at === undefined ? undefined : formatLsnDigits(at);
  return [
    ...recordLastConsumerSlots({ snapshot, call }),
    ...setOwnAttribute(snapshot, call, { key: 'handover', value }),
  ];
}

/**
 * If this standby lacks WAL of the demoted primary, returns the decision to wait for that WAL or, later, to refuse the
 * promotion. Returns undefined if no WAL is missing.
 */
export function awaitDemotionWal(answer: ServerStatus, snapshot: Snapshot, call: AgentCall): Decision | undefined {
  const end = findMissingDemotionWal(answer, { snapshot, call });
  if (end === undefined) return undefined;
  const waited = calculateElapsedMs({ snapshot, call });
  if (snapshot.remainingMs > refusalReserveMs && waited < Math.min(maxWalWaitMs, call.timeoutMs / 2))
    return lookAgainAfter({ do: 'wait', ms: pollMs });
  // The old primary has the missing WAL, so it becomes the primary again without an election.
  const steps = [...banThisNode({ snapshot, call }), ...electPeer(end.node, { snapshot, call })];
  return exitAfter('generic', steps, {
    code: 'HANDOVER_INCOMPLETE',
    node: end.node,
    end: end.at,
    position: answer.replayed === undefined ? '' : formatLsnDigits(answer.replayed),
  });
}
