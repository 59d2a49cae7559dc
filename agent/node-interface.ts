// Implements the interface of loop.ts on a real node, and logs the decisions and steps.
import { monotonicMs } from '../lib/host/clock.ts';
import type { Decision } from './decision.ts';
import { executeStep } from './act/act.ts';
import { takeSnapshot, type ActionCache } from './look/look.ts';
import type { ActionContext } from './context.ts';
import { formatLoggedReason } from './reasons.ts';
import type { NodeInterface } from './loop.ts';
import { classifyServer, type Snapshot } from './snapshot.ts';
import { describeStep, type Step } from './steps.ts';

/** Writes a line to stderr, which Pacemaker logs. */
export type WriteLogLine = (severity: 'info' | 'warning', text: string) => void;

export function createNodeInterface(context: ActionContext, log: WriteLogLine): NodeInterface {
  const cache: ActionCache = {
    cluster: undefined,
    clusterFailure: undefined,
    isClusterRead: false,
    lastStepMs: monotonicMs(),
  };
  return {
    look: () => takeSnapshot(context, cache),
    act: async (step) => {
      if (step.do !== 'wait') log('info', `step: ${describeStep(step)}`);
      const outcome = await executeStep(step, context, cache);
      if (step.do !== 'wait') cache.lastStepMs = monotonicMs();
      for (const { info, remark } of [...(outcome.preparations ?? []), outcome]) {
        if (info !== undefined) log('info', formatLoggedReason(info));
        if (remark !== undefined) log('warning', formatLoggedReason(remark));
      }
      return outcome.failed;
    },
    report: (decision, snapshot) => {
      // Only changes are logged, so a monitor of a healthy server logs nothing.
      if (decision.steps.some(isChangingStep))
        log('info', `found ${classifyServer(snapshot)}, asked ${context.action}: ${summarizeDecision(decision)}`);
      // The action's final decision supplies the exit reason. The reasons of earlier decisions are logged here.
      if (decision.then === 'look again' && decision.because !== undefined)
        log('info', formatLoggedReason(decision.because));
    },
  };
}

/**
 * Starts to take a snapshot at once, and returns an interface whose first `look` returns that snapshot. The caller can
 * validate the parameters meanwhile.
 */
export function startFirstSnapshot(nodeInterface: NodeInterface): NodeInterface {
  let first: Promise<Snapshot> | undefined = nodeInterface.look();
  first.catch(() => undefined); // the caller of look() gets the error
  const look = (): Promise<Snapshot> => {
    const now = first ?? nodeInterface.look();
    first = undefined;
    return now;
  };
  return { ...nodeInterface, look };
}

function isChangingStep(step: Step): boolean {
  return step.do !== 'wait';
}

function summarizeDecision({ steps, then }: Decision): string {
  return `${steps.length} ${steps.length === 1 ? 'step' : 'steps'}, then ${then === 'look again' ? then : `exit ${then}`}`;
}
