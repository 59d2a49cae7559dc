// The main loop of bootstrap. A goal is a desired state of the nodes, such as "the archive is mounted". For each goal
// that is not reached yet, the loop runs the goal's commands and then checks the goal again.
import { buildGoalCall } from '../../lib/host/node-calls/call.ts';
import { testFilesCall } from '../../lib/host/system-files/reader-test.ts';
import type { Facts } from '../look/facts.ts';
import { describeLacks, type Command, type Goal } from './goal.ts';
import { formatMessage, type Message } from '../../region/messages.ts';
import { watchRecoveryRecords } from '../../meta/recovery-record.ts';
import { mergeNodeLines } from './output/short-text.ts';

/** A goal and its place in the run: goal number `n` out of a total of `of`. */
export type GoalProgress = {
  readonly goal: Pick<Goal, 'id' | 'title'>;
  readonly n: number;
  readonly of: number;
  /** The effects of the goal's commands on database clients, such as a disconnection. */
  readonly effects?: readonly string[] | undefined;
};

/**
 * The state of a goal in a run. `holds`: the nodes were in the desired state already. `started`: the goal's commands
 * are running. `reached`: the commands have established the state. `waits`: the commands would restart a server or
 * resource, and --restart is not given.
 */
export type GoalState = 'holds' | 'started' | 'reached' | 'waits';

/** The name of each goal state in JSON output and in the log. */
export const printedStateNames = {
  holds: 'holds',
  started: 'begun',
  reached: 'reached',
  waits: 'waits',
} as const satisfies Record<GoalState, string>;

/** The facts of all nodes, or a message if a node does not answer. */
type FactsOrLostNode<F> = { readonly facts: F } | { readonly lost: Message };

/** All input and output of the goal loop. Tests implement this interface with simulated hosts. */
export interface SideEffects<F = Facts> {
  /** Collects the facts of all nodes at the same time. */
  collectFacts(): Promise<FactsOrLostNode<F>>;
  /** Runs a command on its node. Returns the error text if the command failed; undefined if it succeeded. */
  act(command: Command): Promise<{ readonly failed: string } | undefined>;
  /** Runs a goal's test on the nodes. */
  test?(goal: Goal<F>, facts: F): Promise<Message | undefined>;
  /**
   * Pauses before the loop collects the facts again. `condition`: the reason for the wait, which is printed whenever it
   * changes.
   */
  wait(seconds: number, condition: string): Promise<void>;
  /** Returns the time of a monotonic clock, in seconds. */
  seconds(): number;
  /** Whether the administrator has interrupted the run. The loop then stops after the current command. */
  shouldStop(): boolean;
  /** Prints and logs the state of a goal. `lacks`: how the nodes differ from the desired state. */
  report(progress: GoalProgress, state: GoalState, lacks: readonly string[]): void;
  /**
   * Whether commands that restart a server or a resource are allowed. If false, the loop skips the goals that need such
   * a command.
   */
  readonly mayRestart: boolean;
  /** Returns the output of `pcs status --full`, which is printed if a goal was not reached. */
  clusterStatus(): Promise<string>;
}

/**
 * How the loop has ended. `executed`: the number of commands that ran. `waiting`: the goals that were skipped because
 * they need --restart. `before`: the step that was next when the run was interrupted.
 */
export type GoalLoopOutcome<F = Facts> =
  | { readonly ended: 'done'; readonly facts: F; readonly executed: number; readonly waiting: readonly Goal<F>[] }
  | { readonly ended: 'failed'; readonly report: Message }
  | { readonly ended: 'interrupted'; readonly before: string };

type UnfinishedOutcome = Exclude<GoalLoopOutcome, { ended: 'done' }>;
type SingleGoalOutcome<F> = { readonly facts: F; readonly executed: number } | UnfinishedOutcome;

/**
 * Runs the commands of each unreached goal, in order. Stops at the first goal that cannot be reached. `first`: the
 * facts of the nodes before any command.
 */
export async function reachGoals<F>(
  goals: readonly Goal<F>[],
  first: F,
  sideEffects: SideEffects<F>,
): Promise<GoalLoopOutcome<F>> {
  let facts = first;
  let executed = 0;
  const waiting: Goal<F>[] = [];
  for (const [index, goal] of goals.entries()) {
    const progress = { goal, n: index + 1, of: goals.length };
    const lacks = goal.lacks(facts);
    const state = findGoalState(goal, facts, sideEffects);
    sideEffects.report({ ...progress, effects: state === 'started' ? goal.effects?.(facts) : undefined }, state, lacks);
    if (state === 'waits') waiting.push(goal);
    if (state !== 'started') continue;
    const step = await reachGoal(goal, facts, sideEffects);
    if ('ended' in step) return step;
    ({ facts } = step);
    executed += step.executed;
    sideEffects.report(progress, 'reached', []);
  }
  return { ended: 'done', facts, executed, waiting };
}

function findGoalState<F>(goal: Goal<F>, facts: F, { mayRestart }: SideEffects<F>): GoalState {
  if (goal.lacks(facts).length === 0) return 'holds';
  return mayRestart || (goal.restarts?.(facts) ?? []).length === 0 ? 'started' : 'waits';
}

async function reachGoal<F>(goal: Goal<F>, facts: F, sideEffects: SideEffects<F>): Promise<SingleGoalOutcome<F>> {
  const commands = withReaderTests(goal.commands(facts));
  for (const command of commands) {
    if (sideEffects.shouldStop()) return { ended: 'interrupted', before: `${command.on}: ${command.summary}` };
    const result = await sideEffects.act(command);
    if (result === undefined) continue;
    const failure = { host: command.on, goal: goal.id, command: command.summary, because: result.failed };
    return { ended: 'failed', report: { code: 'COMMAND_FAILED', ...failure } };
  }
  const seen = await pollUntilReached(goal, facts, sideEffects);
  if ('ended' in seen) return seen;
  const report = await sideEffects.test?.(goal, seen.facts);
  return report === undefined ? { facts: seen.facts, executed: commands.length } : { ended: 'failed', report };
}

/**
 * Returns the commands, after one test for each node that gets files which a reader can test. So a file that one node
 * refuses reaches no node, and stops no service.
 */
export function withReaderTests(commands: readonly Command[]): readonly Command[] {
  const tests = [...Map.groupBy(commands, ({ on }) => on)].flatMap(([on, ofNode]): Command[] => {
    const inputs = ofNode.flatMap(({ readerInputs = [] }) => readerInputs).filter(({ reader }) => reader !== 'none');
    const readers = [...new Set(inputs.map(({ reader }) => reader))].join(' and ');
    return inputs.length === 0
      ? []
      : [{ on, summary: `test the new files with ${readers}`, ...buildGoalCall(testFilesCall, inputs) }];
  });
  return [...tests, ...commands];
}

/**
 * Polls the nodes until they are in the goal's desired state, for at most `goal.withinSeconds`. A node that does not
 * answer is polled again, because it may be restarting.
 */
async function pollUntilReached<F>(
  goal: Goal<F>,
  before: F,
  sideEffects: SideEffects<F>,
): Promise<{ facts: F } | UnfinishedOutcome> {
  const isOverdue = startTimeLimit(goal, sideEffects);
  for (let round = 0; ; round++) {
    if (sideEffects.shouldStop()) return { ended: 'interrupted', before: `"${goal.title}"` };
    const seen = await sideEffects.collectFacts();
    if ('facts' in seen && goal.lacks(seen.facts).length === 0) return seen;
    const failures = 'facts' in seen ? (goal.failures?.(seen.facts, before) ?? []) : [];
    if (failures.length > 0 || isOverdue(seen))
      return { ended: 'failed', report: await buildNotReachedMessage(goal, { seen, failures }, sideEffects) };
    const reasons = 'lost' in seen ? [formatMessage(seen.lost).says] : describeLacks(goal, seen.facts);
    await sideEffects.wait(selectPause(round), mergeNodeLines(reasons).join('; '));
  }
}

/** Many goals are reached within seconds. Frequent looks during a longer wait would slow the nodes down. */
const selectPause = (round: number): number => [0.5, 0.5, 1, 1, 1][round] ?? 2;

/** Returns a function that tells whether the goal's time is over. */
function startTimeLimit<F>(goal: Goal<F>, sideEffects: SideEffects<F>): (seen: FactsOrLostNode<F>) => boolean {
  const hasAdvanced = watchRecoveryRecords();
  let since = sideEffects.seconds();
  return (seen) => {
    if ('facts' in seen && hasAdvanced(goal.recoveries?.(seen.facts) ?? [])) since = sideEffects.seconds();
    return sideEffects.seconds() >= since + (goal.withinSeconds ?? 0);
  };
}

async function buildNotReachedMessage<F>(
  goal: Goal<F>,
  { seen, failures }: { readonly seen: FactsOrLostNode<F>; readonly failures: readonly string[] },
  sideEffects: SideEffects<F>,
): Promise<Message> {
  if ('lost' in seen) return seen.lost;
  const evidence = goal.withinSeconds === undefined ? '' : await sideEffects.clusterStatus();
  return {
    code: 'NOT_REACHED',
    goal: goal.id,
    lacks: (failures.length > 0 ? failures : goal.lacks(seen.facts)).join('; '),
    evidence,
  };
}
