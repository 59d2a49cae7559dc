// A rule returns a decision: the steps to execute, and how the action continues. After the steps, the action either
// exits or looks again: it takes a new snapshot of the server and the cluster.
import type { ExitCodeName } from '../meta/exit-codes.ts';
import { calculateTimeoutMarginMs, type AgentCall } from './invocation.ts';
import type { Reason } from './reasons.ts';
import type { Snapshot } from './snapshot.ts';
import type { Step } from './steps.ts';

export type Decision = {
  readonly steps: readonly Step[];
  readonly then: 'look again' | ExitCodeName;
  /**
   * How the action ends if the steps have no effect, which shows when the next decision has the same steps. Without
   * this field, such a repetition fails the action with NO_PROGRESS.
   */
  readonly otherwise?: { readonly exit: ExitCodeName; readonly because: Reason };
  /** The reason for the exit code. After a failure Pacemaker shows this text as the exit reason. */
  readonly because?: Reason;
};

/** The arguments of a rule as one value, for functions that have other arguments too. */
export type RuleArguments = { readonly snapshot: Snapshot; readonly call: AgentCall };

/** A function that decides the agent's steps for one state and one action. */
export type Rule = (snapshot: Snapshot, call: AgentCall) => Decision;

/**
 * Returns the decision to end the action with this exit code, without a step. The function itself does not end the
 * process.
 */
export function exit(then: ExitCodeName, because?: Reason): Decision {
  return { steps: [], then, ...(because === undefined ? {} : { because }) };
}

/** Decides to carry out the steps and then end the action. */
export function exitAfter(then: ExitCodeName, steps: readonly Step[], because?: Reason): Decision {
  return { ...exit(then, because), steps };
}

/** Decides to carry out the steps, and then to decide again from a new snapshot. */
export function lookAgainAfter(...steps: readonly Step[]): Decision {
  return { steps, then: 'look again' };
}

export function calculateElapsedMs({ snapshot, call }: RuleArguments): number {
  return call.timeoutMs - calculateTimeoutMarginMs(call) - snapshot.remainingMs;
}

const pollMs = 200;
/** The agent gives up when less time than this remains, because Pacemaker shows no exit reason after a time-out. */
const minRemainingMs = 500;

/**
 * Returns a rule that waits briefly and takes a new snapshot, until the state of the server or cluster changes. Shortly
 * before the deadline the action fails with the reason that `because` returns.
 */
export function waitOrFail(
  because: (snapshot: Snapshot, call: AgentCall) => Reason,
  options: { readonly rereadsCib?: true } = {},
): (snapshot: Snapshot, call: AgentCall) => Decision {
  return function wait(snapshot, call) {
    return snapshot.remainingMs > minRemainingMs + pollMs
      ? lookAgainAfter({ do: 'wait', ms: pollMs, ...options })
      : exit('generic', because(snapshot, call));
  };
}
