// Decides how a former primary starts, that is, a node with the file PGSQL.lock. The decision depends on a comparison
// of its data with the primary's. docs/decisions/0007. rejoin.ts has already handled diverged data and data with
// another system identifier.
import type { AgentCall } from '../../invocation.ts';
import { exit, exitAfter, lookAgainAfter, waitOrFail, type Decision, type RuleArguments } from '../../decision.ts';
import type { Reason } from '../../reasons.ts';
import { type Snapshot } from '../../snapshot.ts';
import type { Step } from '../../steps.ts';
import { setOwnAttribute } from '../attributes.ts';
import { hasRogueData, recordStartedPromotionTimeline } from '../election/timeline-record.ts';
import { measureLoss, describeEvidence, formatEvidenceAttribute, type DivergenceEvidence } from './divergence.ts';
import { awaitPrimaryAnswer, delaysPrimaryRecovery } from './lost-primary.ts';

const removeLockStep: Step = { do: 'remove file', file: 'PGSQL.lock' };

/**
 * The rule for a start with PGSQL.lock. `before`: the steps before every start as a standby. `start`: the steps that
 * start the server.
 */
export function startFormerPrimary(
  { before, start }: { readonly before: readonly Step[]; readonly start: readonly Step[] },
  snapshot: Snapshot,
  call: AgentCall,
): Decision {
  const evidence = snapshot.evidence ?? { verdict: 'unknown', because: 'the data of this node were not compared' };
  const unlocked: Decision = {
    // If this node's last promotion is missing in the attribute `timeline`, that attribute is written first. The next
    // step removes PGSQL.lock, which may be the only other trace of that promotion.
    ...lookAgainAfter(...before, ...recordStartedPromotionTimeline({ snapshot, call }), removeLockStep, ...start),
    because: { code: 'UNLOCKED', evidence: describeEvidence(evidence), values: measureLoss(evidence) },
  };
  const record = setOwnAttribute(snapshot, call, { key: 'evidence', value: formatEvidenceAttribute(evidence) });
  const uncompared = isolateRogue([...before, ...start], { snapshot, call }) ?? unlocked;
  const locked = buildLockedStartReason(evidence, call);
  switch (evidence.verdict) {
    case 'same history':
      return unlocked;
    case 'no primary':
      // No primary answers at master_ip. If there is none to wait for, this node starts and takes part in the election.
      // That is safe, because a later promotion of another node prevents this node's promotion. That node then has a
      // higher timeline, or has set this node's `data-status` to DISCONNECT (timeline-record.ts, eligibility.ts).
      return awaitPrimaryAnswer(locked, { snapshot, call }) ?? uncompared;
    default:
      return isPassing(evidence)
        ? compareAgain(locked, { snapshot, call })
        : exitAfter('generic', [...before, ...record], locked);
  }
}

const isPassing = (evidence: DivergenceEvidence): boolean =>
  evidence.verdict === 'unknown' && evidence.passing === true;

/** The rule after a transient failure of the comparison. The primary may be outside this cluster. */
function compareAgain(because: Reason, context: RuleArguments): Decision {
  const retry = waitOrFail(() => because, { rereadsCib: true });
  return (
    awaitPrimaryAnswer(because, context) ??
    (delaysPrimaryRecovery(context) ? exit('generic', because) : retry(context.snapshot, context.call))
  );
}

/**
 * Starts a rogue so that it follows no primary; undefined for other nodes. A standby that streamed from a later primary
 * without a comparison could mix two histories, because two different timelines can have the same number.
 */
function isolateRogue(steps: readonly Step[], context: RuleArguments): Decision | undefined {
  if (!hasRogueData(context)) return undefined;
  const isolated = steps.map((step): Step => (step.do === 'start server' ? { ...step, isolated: true } : step));
  return { ...lookAgainAfter(...isolated), because: { code: 'ISOLATED' } };
}

function buildLockedStartReason(evidence: DivergenceEvidence, call: AgentCall): Reason {
  return {
    code: 'FORMER_PRIMARY_LOCKED',
    file: `${call.parameters.tmpdir}/PGSQL.lock`,
    because: describeEvidence(evidence),
  };
}
