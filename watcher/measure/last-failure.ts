// Tells all nodes the messages of failures that only this node's log has: of its agent, and of a fence agent.
import { cleanLine } from '../../lib/host/foreign-text.ts';
import { findNode, type NodeView } from '../../lib/pacemaker/cib/region-view.ts';
import { defaultLogPath, readLastLoggedFailure } from '../../lib/pacemaker/failure-log.ts';
import { readFenceHistory } from '../../status/collect/fencing/history.ts';
import { failureTopic, readBeginning } from '../../status/facts/topics/failure.ts';
import { agentErrorTopic } from '../../status/facts/topics/fencing.ts';
import type { Measurer } from '../measurer.ts';

const maxMessageLength = 500;

/** The log is read once for each failure. */
export function createFailureMeasurer(log = defaultLogPath): Measurer<string> {
  let last: { readonly failure: string; readonly message: string | undefined } | undefined;
  const readMessage = (resource: string, own: NodeView | undefined): string | undefined => {
    if (own === undefined || readBeginning(own) === undefined) return undefined;
    const failure = [own.reason, own.failedAt].join();
    if (last?.failure !== failure) {
      const line = readLastLoggedFailure(resource, log);
      last = { failure, message: line && cleanLine(line.slice(line.indexOf('[')), maxMessageLength) };
    }
    return last.message;
  };
  return {
    topic: failureTopic,
    intervalMs: 1000,
    limitMs: 5000,
    measure: ({ view, node }) => Promise.resolve(readMessage(view.resource, findNode(view, node))),
  };
}

/** Tells the other remaining nodes why a lost node is not fenced. */
export const agentErrorMeasurer: Measurer<string> = {
  topic: agentErrorTopic,
  intervalMs: 3000,
  limitMs: 10_000,
  measure: async ({ view, exec }) =>
    view.nodes.length > 2 && view.nodes.some(({ lost }) => lost)
      ? (await readFenceHistory(view, exec)).fenceAgentError
      : undefined,
};
