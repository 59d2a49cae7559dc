// Publishes the error of a fence agent that has failed on this node.
import { readFenceHistory } from '../../../status/collect/fencing/history.ts';
import { agentErrorTopic } from '../../../status/facts/topics/fencing.ts';
import type { Measurer } from '../../measurer.ts';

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
