// Elects the standby to promote while the cluster has no primary. Each standby publishes its end of WAL (position) in a
// node attribute. Each monitor is one round. When several rounds have found the same positions, the node with the
// highest position gets the promotion score
// 1000. The rounds and their files (xlog_note.N) are the same as in the pgsql agent, so that nodes with either agent
//       can take part.
import type { ServerStatus } from '../../../lib/postgres/server/queries.ts';
import type { AgentCall } from '../../invocation.ts';
import { exit, exitAfter, type RuleArguments, type Decision } from '../../decision.ts';
import type { Reason } from '../../reasons.ts';
import type { Snapshot } from '../../snapshot.ts';
import type { Step } from '../../steps.ts';
import { isFitStandby, isUnfit } from '../fitness.ts';
import { findPossiblePrimary } from '../sync/record-proof.ts';
import { setOwnAttribute, readAttribute } from '../attributes.ts';
import { readAcceptedLoss } from './lag.ts';
import { findPromotionLosses, publishHistory } from './wal-completeness.ts';
import { formatTimelineId, parseTimelineId } from './timeline-record.ts';
import { findIneligibility, findMissingNodesReason } from './eligibility.ts';
import { formatWalEnd, readPublishedPosition, deletePublishedPosition } from './published-wal-end.ts';
import { awaitPositions, findElectionObstacle, listNodesWithoutPosition } from './election-wait.ts';
import {
  banThisNode,
  electThisNode,
  isCandidate,
  isElected,
  isPeerElected,
  nominateThisNode,
} from '../promotion-score.ts';
import { countsInElection, isReaderNode, listElectionPeers } from '../readers.ts';

/** Runs one round of the election, on a standby that sees no primary. */
export function holdElection(answer: ServerStatus, snapshot: Snapshot, call: AgentCall): Decision {
  const decision = countsInElection(call.node, { snapshot, call })
    ? takePartInElection(answer, snapshot, call)
    : exitAfter('success', deletePublishedPosition(snapshot, call), { code: 'READER' });
  const ban = isReaderNode(call.node, { snapshot }) ? banThisNode({ snapshot, call }) : [];
  return { ...decision, steps: [...ban, ...decision.steps] };
}

function takePartInElection(answer: ServerStatus, snapshot: Snapshot, call: AgentCall): Decision {
  const position = formatWalEnd(answer);
  const compare = publishHistory({ snapshot, call });
  const ineligibility = findIneligibility(answer, { snapshot, call });
  if (ineligibility !== undefined)
    return exitAfter('success', compare, findPromotionLossReason({ snapshot, call }) ?? ineligibility);
  const postponed = postponeElection(answer, { snapshot, call });
  if (postponed !== undefined) return postponed;
  if (position === undefined) return exit('generic', { code: 'NO_LSN' });
  const publish = [
    ...setOwnAttribute(snapshot, call, { key: 'xlogLoc', value: position }),
    ...setOwnAttribute(snapshot, call, { key: 'history', value: formatTimelineId(answer) }),
  ];
  const published = readAttribute(snapshot, call, { node: call.node, key: 'xlogLoc' });
  const candidate = { position, history: formatTimelineId(answer), published, isReceiving: answer.walReceiver };
  const decision =
    holdElectionWithoutRounds(candidate, { snapshot, call }) ?? countElectionRound(candidate, { snapshot, call });
  return { ...decision, steps: [...compare, ...publish, ...decision.steps] };
}

/**
 * Returns the decision to postpone the election while this node's end of WAL may still grow, or the last primary is
 * starting. Returns undefined if this node can publish its end of WAL.
 */
function postponeElection(answer: ServerStatus, context: RuleArguments): Decision | undefined {
  const steps = deletePublishedPosition(context.snapshot, context.call);
  const peer = findPossiblePrimary(context);
  const obstacle: Reason | undefined =
    peer === undefined ? findElectionObstacle(context) : { code: 'UNPROVEN', ...peer };
  if (obstacle !== undefined) return exitAfter('success', steps, obstacle);
  if (!isQuorumStandbyReplaying(answer, context)) return undefined;
  const mayWait = steps.length === 0 && context.call.parameters.election === 'published';
  return (mayWait ? awaitPositions(context) : undefined) ?? exitAfter('success', steps, { code: 'REPLAYING' });
}

/**
 * With quorum commit (`synchronous_standbys`), returns true if this standby has not replayed all of its local WAL since
 * its start. The replay position may then be below a commit that only this standby has confirmed. The sign is that
 * pg_last_wal_receive_lsn() is null. PostgreSQL sets that value only when it tries to stream, which is after that
 * replay. The result is false for a former primary that still has PGSQL.lock. That server was started without a
 * primary_conninfo, so it never tries to stream. That server has replayed its WAL in a crash recovery.
 */
function isQuorumStandbyReplaying({ received }: ServerStatus, { snapshot, call }: RuleArguments): boolean {
  return call.parameters.synchronous_standbys > 0 && received === undefined && !snapshot.lock;
}

/**
 * Returns a message with the WAL of other nodes that this node lacks; undefined if not all nodes have been compared.
 */
function findPromotionLossReason(context: RuleArguments): Reason | undefined {
  const lost = findPromotionLosses(context);
  return lost === undefined ? undefined : { code: 'INCOMPLETE', losses: lost.join('; ') };
}

/**
 * This node as a candidate in the election. `position`: its end of WAL now. `history`: its timeline and system
 * identifier. `published`: the end of WAL that this node has published earlier. `isReceiving`: a WAL receiver runs.
 */
type Candidate = {
  readonly position: string;
  readonly history: string;
  readonly published: string | undefined;
  readonly isReceiving: boolean;
};

/**
 * With election=published, decides the election as soon as all nodes have published their positions. Returns undefined
 * if the election must fall back to counting rounds, one in each monitor. That happens if a position is still missing
 * after the wait, or if this node still receives WAL.
 */
function holdElectionWithoutRounds(candidate: Candidate, context: RuleArguments): Decision | undefined {
  const { position, published, isReceiving } = candidate;
  if (context.call.parameters.election !== 'published') return undefined;
  const isFinal = published === position || !isReceiving;
  if (isFinal && listNodesWithoutPosition(context).length === 0) return decideElection(candidate, context);
  const isCounting = context.snapshot.notes.at(-1) === formatElectionFile(position, context);
  return isCounting || (published ?? position) !== position ? undefined : awaitPositions(context);
}

/** Counts one more round if no published position has changed, and decides the election after the last round. */
function countElectionRound(candidate: Candidate, { snapshot, call }: RuleArguments): Decision {
  const note = formatElectionFile(candidate.position, { snapshot, call });
  const last = snapshot.notes.length - 1;
  if (snapshot.notes[Math.max(last, 0)] !== note) {
    const steps: readonly Step[] = [
      ...deleteElectionFiles(snapshot),
      { do: 'write file', file: 'xlog_note.0', content: note },
    ];
    return exitAfter('success', steps, { code: 'POSITIONS_CHANGED' });
  }
  const next = last + 1;
  const of = call.parameters.xlog_check_count;
  if (next >= of) return decideElection(candidate, { snapshot, call });
  const step: Step = { do: 'write file', file: `xlog_note.${next}`, content: note };
  return exitAfter('success', [step], { code: 'COUNTING', round: next, of });
}

/**
 * Ends the election. The node with the newest WAL gets the promotion score 1000. A loser marks itself as out of date
 * (DISCONNECT), except with quorum commit (`synchronous_standbys`). With quorum commit, a later election needs a
 * minimum number of synchronous standbys, and this node may have to be one of them.
 */
function decideElection(candidate: Candidate, { snapshot, call }: RuleArguments): Decision {
  if (isReaderNode(call.node, { snapshot })) return exit('success', { code: 'READER' });
  const { position } = candidate;
  const missing = findMissingNodesReason({ snapshot, call });
  if (missing !== undefined) return exit('success', missing);
  const best = findWinningPosition(candidate, { snapshot, call });
  if (best === position) return winElection(position, { snapshot, call });
  const steps: readonly Step[] = [
    ...setOwnAttribute(snapshot, call, { key: 'dataStatus', value: 'DISCONNECT', must: true }),
    ...deleteElectionFiles(snapshot),
    { do: 'write file', file: 'xlog_note.0', content: formatElectionFile(position, { snapshot, call }) },
  ];
  const isVoter = call.parameters.synchronous_standbys > 0;
  return exitAfter('success', isVoter ? deleteElectionFiles(snapshot) : steps, { code: 'OUTVOTED', position, best });
}

/**
 * Gives a node with the newest WAL its score. An unfit node lets fit nodes with the same WAL get theirs first, and then
 * takes a lower one. So Pacemaker still promotes the unfit node if a constraint forbids the others, as in a switchover.
 */
function winElection(position: string, context: RuleArguments): Decision {
  const preferred = listPreferredPeers(position, context);
  const isDue = isCandidate(context.call.node, context) || preferred.every((node) => isPeerElected(node, context));
  const score = preferred.length === 0 ? electThisNode(context) : nominateThisNode(context);
  return (
    (isDue ? undefined : awaitPreferredPeers(position, context)) ??
    exitAfter('success', [...score, ...deleteElectionFiles(context.snapshot)], { code: 'ELECTED', position })
  );
}

/** No node is preferred to one that is elected already, or that an administrator has chosen. */
function listPreferredPeers(position: string, context: RuleArguments): readonly string[] {
  const { snapshot, call } = context;
  if (!isUnfit(call.node, context) || isElected(context) || readAcceptedLoss(snapshot, call) >= 0) return [];
  return listElectionPeers(context).filter(
    (node) => isFitStandby(node, context) && readPublishedPosition(node, context) === position,
  );
}

/** An unfit node counts this many rounds more than a fit one needs at most. */
const yieldedRounds = 2;

/** Waits briefly, or counts one more round. Returns undefined after the last round. */
function awaitPreferredPeers(position: string, context: RuleArguments): Decision | undefined {
  const content = formatElectionFile(position, context);
  const round = context.snapshot.notes.at(-1) === content ? context.snapshot.notes.length : 0;
  const of = context.call.parameters.xlog_check_count + yieldedRounds;
  if (round >= of) return undefined;
  const step: Step = { do: 'write file', file: `xlog_note.${round}`, content };
  if (round > 0) return exitAfter('success', [step], { code: 'COUNTING', round, of });
  return (
    awaitPositions(context) ??
    exitAfter('success', [...deleteElectionFiles(context.snapshot), step], { code: 'POSITIONS_CHANGED' })
  );
}

/**
 * Returns the end of WAL that wins the election, among the positions of this node and of the nodes that have published
 * one. If every node has published its timeline, a higher timeline wins over a higher LSN. The pgsql agent ignores
 * timelines.
 */
function findWinningPosition(candidate: Candidate, { snapshot, call }: RuleArguments): string {
  const rivals = listElectionPeers({ snapshot, call }).flatMap((node) => {
    const position = readPublishedPosition(node, { snapshot, call });
    return position === undefined
      ? []
      : [{ position, history: readAttribute(snapshot, call, { node, key: 'history' }) }];
  });
  const all = [candidate, ...rivals].map(({ position, history }) => ({
    position,
    timeline: parseTimelineId(history)?.timeline,
  }));
  const hasAllTimelines = all.every(({ timeline }) => timeline !== undefined);
  const rank = ({ position, timeline }: { position: string; timeline: string | undefined }) =>
    `${hasAllTimelines ? (timeline ?? '') : ''}${position}`;
  const best = all.reduce((a, b) => (rank(b) > rank(a) ? b : a));
  return best.position;
}

/**
 * Returns the content of xlog_note.N: the name and the end of WAL of every node that has published it, in the order of
 * node_list.
 */
function formatElectionFile(own: string, context: RuleArguments): string {
  const lines = context.call.members.map((node) => {
    const value = node === context.call.node ? own : readPublishedPosition(node, context);
    return value === undefined ? '' : `${node} ${value}\n`;
  });
  return lines.join('');
}

/** Returns the steps that delete the files xlog_note.N, in which the agent counts the rounds of an election. */
export function deleteElectionFiles(snapshot: Snapshot): readonly Step[] {
  return snapshot.notes.map((_, n): Step => ({ do: 'remove file', file: `xlog_note.${n}` }));
}
