// Counts how often the report of a lost WAL receiver decides, to show that schedules reach that rule.
import type { AgentCall } from '../../../../agent/invocation.ts';
import type { LoopRequest } from '../../../../agent/loop.ts';
import { hasLostReceiver } from '../../../../agent/rules/election/lost-receiver.ts';
import { listCertainlyAbsentPeers } from '../../../../agent/rules/sync/record-proof.ts';

type Report = Extract<LoopRequest, { turn: 'report' }>;

/** Returns how many standbys a decision without a session records as out, with their report as the only evidence. */
export function countLostReceivers({ decision, snapshot }: Report, call: AgentCall): number {
  if (snapshot.sendsNoWal !== false || decision.then !== 'promoted') return 0;
  const absent = listCertainlyAbsentPeers({ snapshot, call });
  return decision.steps
    .filter((step) => step.do === 'set attribute')
    .filter(({ key, value }) => key === 'dataStatus' && value === 'DISCONNECT')
    .filter(({ node }) => hasLostReceiver(node, { snapshot, call }) && !absent.includes(node)).length;
}
