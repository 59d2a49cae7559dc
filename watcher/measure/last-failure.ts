// Tells all nodes the whole message of this node's last failure.
import { cleanLine } from '../../lib/host/foreign-text.ts';
import { findNode, type NodeView } from '../../lib/pacemaker/cib/region-view.ts';
import { defaultLogPath, readLastLoggedFailure } from '../../lib/pacemaker/failure-log.ts';
import { failureTopic, readBeginning } from '../../status/facts/topics/failure.ts';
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
