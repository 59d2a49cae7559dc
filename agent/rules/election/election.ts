// Elects the standby to promote while the cluster has no primary. Each standby publishes its end of WAL. When several rounds have found the
// same positions, the node with the highest position gets the promotion score 1000. The rounds and their files (xlog_note.N) are the same
// as in the pgsql agent, so that nodes with either agent can take part.
import type { ServerStatus } from '../../../lib/postgres/server/queries.ts';
import { listPeers, type AgentCall } from '../../invocation.ts';
import { exit, exitAfter, type RuleArguments, type Decision } from '../../decision.ts';
import type { Reason } from '../../reasons.ts';
import type { Snapshot } from '../../snapshot.ts';
import type { Step } from '../../steps.ts';
import { findPossiblePrimary } from '../sync/record-proof.ts';
import { findNode, setOwnAttribute, readAttribute } from '../attributes.ts';
import { findPromotionLosses, publishHistory } from './wal-completeness.ts';
import { formatTimelineId, parseTimelineId } from './timeline-record.ts';
import { findIneligibility, findMissingVoters } from './eligibility.ts';
import { formatWalEnd, readPublishedPosition, deletePublishedPosition } from './published-wal-end.ts';
import { isEligibleDataStatus } from '../sync/standby-record.ts';
import { electThisNode } from '../promotion-score.ts';

/** Runs one round of the election, on a standby that sees no primary. */
export function holdElection(answer: ServerStatus, snapshot: Snapshot, call: AgentCall): Decision {
  const position = formatWalEnd(answer);
  const compare = publishHistory({ snapshot, call });
  const ineligibility = findIneligibility(answer, { snapshot, call });
  if (ineligibility !== undefined)
    return exitAfter('success', compare, findPromotionLossReason({ snapshot, call }) ?? ineligibility);
  const possiblePrimary = findPossiblePrimary({ snapshot, call });
  if (possiblePrimary !== undefined)
    return exitAfter('success', deletePublishedPosition(snapshot, call), { code: 'UNPROVEN', ...possiblePrimary });
  if (position === undefined) return exit('generic', { code: 'NO_LSN' });
  const publish = [
    ...setOwnAttribute(snapshot, call, { key: 'xlogLoc', value: position }),
    ...setOwnAttribute(snapshot, call, { key: 'history', value: formatTimelineId(answer) }),
  ];
  const isFinal =
    readAttribute(snapshot, call, { node: call.node, key: 'xlogLoc' }) === position || !answer.walReceiver;
  const candidate = { position, history: formatTimelineId(answer), isFinal };
  const { steps, because } = countElectionRound(candidate, snapshot, call);
  return exitAfter('success', [...compare, ...publish, ...steps], because);
}

function findPromotionLossReason(context: RuleArguments): Reason | undefined {
  const lost = findPromotionLosses(context);
  return lost === undefined ? undefined : { code: 'INCOMPLETE', losses: lost.join('; ') };
}

/** This node as a candidate in the election. `isFinal`: this node receives no more WAL. */
type Candidate = { readonly position: string; readonly history: string; readonly isFinal: boolean };

/** Counts one more round if no published position has changed, and decides the election after the last round. */
function countElectionRound(
  candidate: Candidate,
  snapshot: Snapshot,
  call: AgentCall,
): Pick<Decision, 'steps' | 'because'> {
  const lines = listPublishedPositions(candidate.position, snapshot, call).map(([node, value]) => `${node} ${value}`);
  const note = lines.map((line) => `${line}\n`).join('');
  if (
    call.parameters.election === 'published' &&
    candidate.isFinal &&
    findNodesWithoutPosition(snapshot, call).length === 0
  )
    return decideElection(candidate, note, { snapshot, call });
  const last = snapshot.notes.length - 1;
  if (snapshot.notes[Math.max(last, 0)] !== note) {
    const steps: readonly Step[] = [
      ...deleteElectionFiles(snapshot),
      { do: 'write file', file: 'xlog_note.0', content: note },
    ];
    return { steps, because: { code: 'POSITIONS_CHANGED' } };
  }
  const next = last + 1;
  const of = call.parameters.xlog_check_count;
  if (next < of) {
    return {
      steps: [{ do: 'write file', file: `xlog_note.${next}`, content: note }],
      because: { code: 'COUNTING', round: next, of },
    };
  }
  return decideElection(candidate, note, { snapshot, call });
}

/** Returns the eligible online nodes that have not published their end of WAL. */
function findNodesWithoutPosition(snapshot: Snapshot, call: AgentCall): readonly string[] {
  return listPeers(call).filter(
    (node) =>
      findNode(snapshot, node)?.online === true &&
      isEligibleDataStatus(readAttribute(snapshot, call, { node, key: 'dataStatus' }), call) &&
      readPublishedPosition(node, { snapshot, call }) === undefined,
  );
}

function decideElection(
  candidate: Candidate,
  note: string,
  { snapshot, call }: RuleArguments,
): Pick<Decision, 'steps' | 'because'> {
  const { position } = candidate;
  const missing = findMissingVoters({ snapshot, call });
  if (missing !== undefined) return { steps: [], because: missing };
  const best = findWinningPosition(candidate, { snapshot, call });
  if (best === position) {
    const steps = [...electThisNode({ snapshot, call }), ...deleteElectionFiles(snapshot)];
    return { steps, because: { code: 'ELECTED', position } };
  }
  const steps: readonly Step[] = [
    ...setOwnAttribute(snapshot, call, { key: 'dataStatus', value: 'DISCONNECT', must: true }),
    ...deleteElectionFiles(snapshot),
    { do: 'write file', file: 'xlog_note.0', content: note },
  ];
  return {
    steps: call.parameters.synchronous_standbys > 0 ? deleteElectionFiles(snapshot) : steps,
    because: { code: 'OUTVOTED', position, best },
  };
}

/**
 * Returns the end of WAL that wins the election, among the positions of this node and of the nodes that have published one. If every node
 * has published its timeline, a higher timeline wins over a higher LSN. The pgsql agent ignores timelines.
 */
function findWinningPosition(candidate: Candidate, { snapshot, call }: RuleArguments): string {
  const rivals = listPeers(call).flatMap((node) => {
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

/** Returns the name and the end of WAL of every node that has published it, in the order of node_list. */
function listPublishedPositions(
  own: string,
  snapshot: Snapshot,
  call: AgentCall,
): readonly (readonly [string, string])[] {
  return call.members.flatMap((node) => {
    const value = node === call.node ? own : readPublishedPosition(node, { snapshot, call });
    return value === undefined ? [] : [[node, value] as const];
  });
}

/** Returns the steps that delete the files xlog_note.N, in which the agent counts the rounds of an election. */
export function deleteElectionFiles(snapshot: Snapshot): readonly Step[] {
  return snapshot.notes.map((_, n): Step => ({ do: 'remove file', file: `xlog_note.${n}` }));
}
