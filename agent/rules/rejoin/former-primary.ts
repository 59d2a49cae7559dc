// Decides how a former primary starts, that is, a node with the file PGSQL.lock. The decision depends on a comparison of its data with the
// primary's. docs/decisions/0007. rejoin.ts has already handled diverged data and data with another system identifier.
import type { AgentCall } from '../../invocation.ts';
import { exitAfter, lookAgainAfter, waitOrFail, type Decision } from '../../decision.ts';
import type { Reason } from '../../reasons.ts';
import { hasPromotedNode, type Snapshot } from '../../snapshot.ts';
import type { Step } from '../../steps.ts';
import { setOwnAttribute } from '../attributes.ts';
import { hasRogueData, recordStartedPromotionTimeline } from '../election/timeline-record.ts';
import { describeEvidence, formatEvidenceAttribute, type DivergenceEvidence } from './divergence.ts';

const removeLockStep: Step = { do: 'remove file', file: 'PGSQL.lock' };

/** The rule for a start with PGSQL.lock. `before`: the steps before every start as a standby. `start`: the steps that start the server. */
export function startFormerPrimary(
  { before, start }: { readonly before: readonly Step[]; readonly start: readonly Step[] },
  snapshot: Snapshot,
  call: AgentCall,
): Decision {
  const evidence = snapshot.evidence ?? { verdict: 'unknown', because: 'the data of this node were not compared' };
  const unlocked: Decision = {
    // If this node's last promotion is missing in the attribute `timeline`, that attribute is written first. The next step removes
    // PGSQL.lock, which may be the only other trace of that promotion.
    ...lookAgainAfter(...before, ...recordStartedPromotionTimeline({ snapshot, call }), removeLockStep, ...start),
    because: { code: 'UNLOCKED', evidence: describeEvidence(evidence) },
  };
  const record = setOwnAttribute(snapshot, call, { key: 'evidence', value: formatEvidenceAttribute(evidence) });
  switch (evidence.verdict) {
    case 'same history':
      return unlocked;
    case 'no primary':
      if (hasRogueData({ snapshot, call }) && !hasPromotedNode(snapshot))
        return {
          ...lookAgainAfter(...before, ...isolateStart(start)),
          because: { code: 'ISOLATED' },
        };
      // No primary answers at master_ip. If a node is promoted, the virtual IP may move there soon, so the start waits. If no node is
      // promoted, this node starts and takes part in the election. That is safe, because a later promotion of another node prevents this
      // node's promotion. That node then has a higher timeline, or has set this node's `data-status` to DISCONNECT (timeline-record.ts,
      // eligibility.ts).
      return hasPromotedNode(snapshot)
        ? waitOrFail(() => buildLockedStartReason(evidence, call))(snapshot, call)
        : unlocked;
    default:
      // `passing`: the comparison has failed for a transient reason, so the start waits and compares again.
      return evidence.verdict === 'unknown' && evidence.passing === true
        ? waitOrFail(() => buildLockedStartReason(evidence, call))(snapshot, call)
        : exitAfter('generic', [...before, ...record], buildLockedStartReason(evidence, call));
  }
}

/**
 * Changes the step `start server` so that the standby follows no primary. A standby that streamed from a later primary without a comparison
 * could mix two histories, because two different timelines can have the same number.
 */
function isolateStart(start: readonly Step[]): readonly Step[] {
  return start.map((step) => (step.do === 'start server' ? { ...step, isolated: true } : step));
}

function buildLockedStartReason(evidence: DivergenceEvidence, call: AgentCall): Reason {
  return { code: 'LOCKED', file: `${call.parameters.tmpdir}/PGSQL.lock`, because: describeEvidence(evidence) };
}
