// The promotion score of each node. No other file decides or writes a score: a rule in eslint.config.js enforces that.
//   -INFINITY  banned     Pacemaker never promotes this node.
//   100        candidate  A standby whose data-status shows that it is up to date: Pacemaker may promote it without an election.
//                         Also an unfit standby that has won an election together with a fit one.
//   1000       elected    The primary, or the standby that has won the election. Above 100, so that Pacemaker keeps the primary.
// A node without a score is not promoted either: the resource has not been started on that node.
import type { PromotionScore } from '../../meta/attributes.ts';
import type { AgentCall } from '../invocation.ts';
import type { RuleArguments } from '../decision.ts';
import type { Snapshot } from '../snapshot.ts';
import type { Step } from '../steps.ts';
import { applyAttributeChange, findNode, setAttribute, setOwnAttribute, readAttribute } from './attributes.ts';
import { isFitStandby, isUnfit } from './fitness.ts';
import { isNodeRecovering } from './recovery/progress.ts';
import { countNeededConfirmations } from './sync/sync-names.ts';
import { isReaderNode } from './readers.ts';

const bannedScore = '-INFINITY' satisfies PromotionScore;
const candidateScore = '100' satisfies PromotionScore;
const electedScore = '1000' satisfies PromotionScore;

/** Returns the promotion score of this node in the CIB; undefined if it has none. */
export function readOwnScore({ snapshot, call }: RuleArguments): string | undefined {
  return readAttribute(snapshot, call, { node: call.node, key: 'score' });
}

export function isBanned(context: RuleArguments): boolean {
  return readOwnScore(context) === bannedScore;
}

export function isElected(context: RuleArguments): boolean {
  return readOwnScore(context) === electedScore;
}

/** Returns true if Pacemaker may promote an online node without an election. */
export function hasCandidateNode(context: RuleArguments): boolean {
  return listOnlineScores(context).includes(candidateScore);
}

export function isCandidate(node: string, { snapshot, call }: RuleArguments): boolean {
  return readAttribute(snapshot, call, { node, key: 'score' }) === candidateScore;
}

/** Returns true if an online node has the score 100 (candidate) or 1000 (elected). */
export function hasPromotableNode(context: RuleArguments): boolean {
  return hasCandidateNode(context) || listOnlineScores(context).includes(electedScore);
}

function listOnlineScores({ snapshot, call }: RuleArguments): readonly (string | undefined)[] {
  const promotable = call.members.filter((node) => !isReaderNode(node, { snapshot }));
  const online = promotable.filter((node) => findNode(snapshot, node)?.online === true);
  return online.map((node) => readAttribute(snapshot, call, { node, key: 'score' }));
}

/** Returns the step that bans this node from promotion, by the score -INFINITY. */
export function banThisNode({ snapshot, call }: RuleArguments): readonly Step[] {
  return setOwnAttribute(snapshot, call, { key: 'score', value: bannedScore });
}

/** Returns the step that bans this node before a start. The start fails if the score cannot be written. */
export function banBeforeStart({ snapshot, call }: RuleArguments): readonly Step[] {
  return setOwnAttribute(snapshot, call, { key: 'score', value: bannedScore, must: true });
}

/** Returns the snapshot as it will be after this node is banned. */
export function applyOwnBan({ snapshot, call }: RuleArguments): Snapshot {
  return applyAttributeChange(snapshot, call, { node: call.node, key: 'score', value: bannedScore });
}

/** Returns the step that lets Pacemaker prefer this node for the promotion. */
export function electThisNode({ snapshot, call }: RuleArguments): readonly Step[] {
  return setOwnAttribute(snapshot, call, { key: 'score', value: electedScore });
}

/** Returns the step that lets Pacemaker promote this node only if it cannot promote an elected one. */
export function nominateThisNode({ snapshot, call }: RuleArguments): readonly Step[] {
  return setOwnAttribute(snapshot, call, { key: 'score', value: candidateScore });
}

export function isPeerElected(node: string, { snapshot, call }: RuleArguments): boolean {
  return readAttribute(snapshot, call, { node, key: 'score' }) === electedScore;
}

export function banPeer(peer: string, context: RuleArguments): readonly Step[] {
  return setPeerScore(peer, bannedScore, context);
}

export function electPeer(peer: string, context: RuleArguments): readonly Step[] {
  return setPeerScore(peer, electedScore, context);
}

/**
 * The state of a standby as its primary records it. `voters`: the number of standbys recorded as synchronous, including
 * this one.
 */
export type StandbyRecord = { readonly dataStatus: string; readonly voters: number };

/**
 * Returns the step that sets the promotion score of a standby according to its recorded state. A locked-out agent
 * cannot promote.
 */
export function setStandbyScore(peer: string, record: StandbyRecord, context: RuleArguments): readonly Step[] {
  // A standby can stream before it accepts connections, but it cannot be promoted until then.
  const isRecovering = isNodeRecovering(peer, context);
  const obstacle = readAttribute(context.snapshot, context.call, { node: peer, key: 'obstacle' });
  const isLockedOut = obstacle?.startsWith('LOGIN_REFUSED:') === true;
  const members = context.call.members.filter((node) => !isReaderNode(node, context));
  return setPeerScore(
    peer,
    isRecovering || isLockedOut || yieldsToFitCandidate(peer, context)
      ? bannedScore
      : calculateStandbyScore(record, { ...context.call, members }),
    context,
  );
}

/**
 * Pacemaker would choose among several candidates blindly. An unfit standby without that score can still win an
 * election.
 */
function yieldsToFitCandidate(peer: string, context: RuleArguments): boolean {
  return (
    isUnfit(peer, context) &&
    context.call.members.some((node) => isFitStandby(node, context) && isCandidate(node, context))
  );
}

/**
 * Returns the promotion score of a standby by its `data-status`: `STATE|SYNC_STATE` of pg_stat_replication, or
 * DISCONNECT.
 */
export function calculateStandbyScore({ dataStatus, voters }: StandbyRecord, call: AgentCall): PromotionScore {
  switch (dataStatus) {
    case 'STREAMING|SYNC':
      return candidateScore;
    case 'STREAMING|QUORUM':
      // The standby is a candidate, as with STREAMING|SYNC, if every synchronous standby confirms each commit. If fewer
      // standbys confirm, only an election finds the standby that has all commits. (The pgsql agent bans such a
      // standby: see D10 in docs/reference/deviations.md.)
      return countNeededConfirmations(voters, call) >= voters ? candidateScore : bannedScore;
    case 'STREAMING|ASYNC':
      return call.parameters.rep_mode === 'async' && call.members.length <= 2 ? candidateScore : bannedScore;
    default:
      return bannedScore;
  }
}

/**
 * Returns the step that sets the score of another node. A node that has no score yet gets none, because its agent has
 * not started the instance.
 */
function setPeerScore(peer: string, score: PromotionScore, { snapshot, call }: RuleArguments): readonly Step[] {
  const known = readAttribute(snapshot, call, { node: peer, key: 'score' });
  const online = findNode(snapshot, peer)?.online === true;
  return online && known !== undefined ? setAttribute(snapshot, call, { node: peer, key: 'score', value: score }) : [];
}
