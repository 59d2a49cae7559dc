// The loop of an action: take a snapshot (look), decide, and execute the steps. The loop repeats until a decision has
// an exit code. A rule contains no loop: to wait or retry, it returns `look again`.
import type { ExitCodeName } from '../meta/exit-codes.ts';
import type { AgentCall } from './invocation.ts';
import { decide, type Action } from './decide.ts';
import type { Decision } from './decision.ts';
import type { Reason } from './reasons.ts';
import type { Snapshot } from './snapshot.ts';
import { describeStep, isOverlapping, type Step } from './steps.ts';

/**
 * The loop reads and changes the server and the cluster through this interface. The simulator in
 * test/harness/simulation has its own implementation.
 */
export interface NodeInterface {
  look(): Promise<Snapshot>;
  /** Executes a step. Returns the reason if it fails. */
  act(step: Step): Promise<Reason | undefined>;
  report(decision: Decision, snapshot: Snapshot): void;
}

export type ActionResult = { readonly exit: ExitCodeName; readonly because?: Reason };

/**
 * A request of the loop to its caller: take a snapshot, log a decision, or execute a step. `begin` starts a step
 * without waiting for it, and `join` waits for all such steps.
 */
export type LoopRequest =
  | { readonly turn: 'look' }
  | { readonly turn: 'report'; readonly decision: Decision; readonly snapshot: Snapshot }
  | { readonly turn: 'act' | 'begin'; readonly step: Step }
  | { readonly turn: 'join' };

/** The caller's reply: a snapshot for `look`; for `act`, the reason if the step has failed. */
export type LoopReply = Snapshot | Reason | undefined;

/**
 * Runs the loop of one action as a generator of requests. The caller may stop after any request, to simulate an agent
 * that is killed.
 */
export function* generateLoopRequests(
  action: Action,
  call: AgentCall,
): Generator<LoopRequest, ActionResult, LoopReply> {
  let before: readonly Step[] = [];
  for (;;) {
    const snapshot = (yield { turn: 'look' }) as Snapshot;
    const decided = decide(action, snapshot, call);
    const now = selectChangingSteps(decided);
    const decision = areSameSteps(now, before) ? endWithoutProgress(decided) : decided;
    before = now;
    yield { turn: 'report', decision, snapshot };
    const failure = yield* generateStepRequests(decision.steps);
    if (decision.steps.some(isOverlapping)) yield { turn: 'join' };
    if (failure !== undefined) return failure;
    const { then, because } = decision;
    if (then !== 'look again') return because === undefined ? { exit: then } : { exit: then, because };
  }
}

/** Requests the steps in their order. Returns the result of the action if a step fails. */
function* generateStepRequests(steps: readonly Step[]): Generator<LoopRequest, ActionResult | undefined, LoopReply> {
  for (const step of steps) {
    const because = (yield { turn: isOverlapping(step) ? 'begin' : 'act', step }) as Reason | undefined;
    // If a directory cannot be created, the exit code `permission` lets Pacemaker try another node, as with the pgsql
    // agent.
    if (because !== undefined) return { exit: step.do === 'make directories' ? 'permission' : 'generic', because };
  }
  return undefined;
}

export async function runAction(action: Action, call: AgentCall, nodeInterface: NodeInterface): Promise<ActionResult> {
  const turns = generateLoopRequests(action, call);
  const overlapping: Promise<unknown>[] = [];
  let next = turns.next();
  while (next.done !== true) next = turns.next(await answerRequest(next.value, nodeInterface, overlapping));
  return next.value;
}

async function answerRequest(
  turn: LoopRequest,
  nodeInterface: NodeInterface,
  overlapping: Promise<unknown>[],
): Promise<LoopReply> {
  switch (turn.turn) {
    case 'look':
      return nodeInterface.look();
    case 'act':
      return nodeInterface.act(turn.step);
    case 'begin': {
      const running = nodeInterface.act(turn.step);
      running.catch(() => undefined); // `join` gets the error
      overlapping.push(running);
      return undefined;
    }
    case 'join':
      await Promise.all(overlapping.splice(0));
      return undefined;
    case 'report':
      nodeInterface.report(turn.decision, turn.snapshot);
      return undefined;
  }
}

/** Waits, and attempts that may stay without an effect. */
const repeatableSteps: readonly Step['do'][] = [
  'wait',
  'continue promotion',
  'pause summarizer',
  'resume summarizer',
  'await primary',
  'restore include lines',
  'restore config_file',
  'end sessions',
  'kill orphans',
];

/**
 * Returns the steps whose effect the next snapshot must show: all but the repeatable ones, and none if the decision
 * ends the action.
 */
function selectChangingSteps({ steps, then }: Decision): readonly Step[] {
  return then === 'look again' ? steps.filter((step) => !repeatableSteps.includes(step.do)) : [];
}

function areSameSteps(now: readonly Step[], before: readonly Step[]): boolean {
  return now.length > 0 && now.length === before.length && JSON.stringify(now) === JSON.stringify(before);
}

/**
 * Ends an action whose steps have changed nothing, because the loop would repeat them forever. If the repeated steps
 * include a start of the server, the server must have exited after that start. The action then reports the error from
 * the server's log.
 */
function endWithoutProgress({ steps, otherwise }: Decision): Decision {
  if (otherwise !== undefined) return { steps: [], then: otherwise.exit, because: otherwise.because };
  return {
    steps: steps.some((step) => step.do === 'start server') ? [{ do: 'report ended server' }] : [],
    then: 'generic',
    because: { code: 'NO_PROGRESS', steps: steps.map(describeStep).join(', ') },
  };
}
