// Decides what Pacemaker's actions do while a background job, a systemd unit, rewinds or clones this node. The job
// exists because that work (a rejoin) may take longer than the timeout of a start. docs/decisions/0010.
import { calculateTimeoutMarginMs, type AgentCall } from '../../invocation.ts';
import { exit, exitAfter, lookAgainAfter, type Decision, type Rule } from '../../decision.ts';
import type { Snapshot } from '../../snapshot.ts';
import type { Step } from '../../steps.ts';
import { banThisNode } from '../promotion-score.ts';
import { delaysPrimaryRecovery, watchPrimaryStep } from './lost-primary.ts';

/**
 * How long a start waits for the background job. Most rewinds finish in this time. A longer wait would delay
 * Pacemaker's actions on other nodes.
 */
const maxJobWaitMs = 10_000;

function isJobRunning({ job }: Snapshot): boolean {
  return job?.state === 'runs';
}

/**
 * Replaces the steps of a decision by the start of a background job, which does the same work without Pacemaker's
 * time-out. Returns the decision unchanged if no job can run, or if the decision has no work for a job.
 * `attributeSteps`: the steps that write attributes before the job starts.
 */
export function moveToBackgroundJob(
  work: Decision,
  attributeSteps: readonly Step[],
  { snapshot, call }: RuleArguments,
): Decision {
  if (snapshot.background !== true || !hasChangingSteps(work)) return work;
  const { job } = snapshot;
  if (job?.state === 'failed' && job.atMs >= calculateActionStartMs(snapshot, call))
    return exit('generic', job.because);
  const { because } = work;
  return {
    ...lookAgainAfter(...attributeSteps, { do: 'start rejoin' }),
    ...(because === undefined ? {} : { because }),
  };
}

type RuleArguments = { readonly snapshot: Snapshot; readonly call: AgentCall };

function hasChangingSteps({ steps, then }: Decision): boolean {
  return then === 'look again' && steps.some((step) => step.do !== 'wait');
}

/** Returns the time when this action started, in ms since 1970. */
function calculateActionStartMs({ nowMs, remainingMs }: Snapshot, call: AgentCall): number {
  return nowMs + remainingMs + calculateTimeoutMarginMs(call) - call.timeoutMs;
}

/**
 * The rule for a start while the background job runs. The start waits for at most `maxJobWaitMs`, and then succeeds.
 * Pacemaker then counts the instance as active, and the node is banned from promotion.
 */
function awaitRejoinJob(snapshot: Snapshot, call: AgentCall): Decision {
  const waitMs = Math.min(maxJobWaitMs, call.timeoutMs / 3);
  return snapshot.nowMs - calculateActionStartMs(snapshot, call) < waitMs && !delaysPrimaryRecovery({ snapshot, call })
    ? lookAgainAfter(watchPrimaryStep)
    : exitAfter('success', banThisNode({ snapshot, call }), { code: 'NODE_REJOINING' });
}

/** Returns a rule for start: `awaitRejoinJob` while the background job runs, `rule` otherwise. */
export function startUnlessRejoining(rule: Rule): Rule {
  return withRuleName(rule, (snapshot, call) => (isJobRunning(snapshot) ? awaitRejoinJob : rule)(snapshot, call));
}

/**
 * Returns a rule for monitor. The monitor succeeds while the background job runs. If the job has failed, the monitor
 * fails, so that Pacemaker stops and starts the instance. A probe only reports whether a server runs.
 */
export function monitorUnlessRejoining(rule: Rule): Rule {
  return withRuleName(rule, (snapshot, call) => {
    if (isJobRunning(snapshot)) return exitAfter('success', banThisNode({ snapshot, call }));
    const failed = snapshot.job?.state === 'failed' && snapshot.postmaster === undefined && !call.probe;
    return failed ? exit('generic', snapshot.job.because) : rule(snapshot, call);
  });
}

/** Returns a rule for stop. The stop ends the background job first, because the job may be starting the server. */
export function stopAfterRejoinJob(rule: Rule): Rule {
  return withRuleName(rule, (snapshot, call) =>
    snapshot.job === undefined ? rule(snapshot, call) : lookAgainAfter({ do: 'end rejoin' }),
  );
}

/**
 * Gives a wrapped rule the function name of the original rule, because docs/reference/behaviour.md shows these names.
 */
function withRuleName(rule: Rule, wrapped: Rule): Rule {
  return Object.defineProperty(wrapped, 'name', { value: rule.name });
}
