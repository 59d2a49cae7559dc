// Tells all nodes the whole message of this node's last failure. The CIB has only its first 127 bytes, and the cause often comes last.
import * as z from 'zod';
import { truncationMark } from '../../agent/reasons.ts';
import { cleanLine } from '../../lib/host/foreign-text.ts';
import { findNode, type NodeView, type View } from '../../lib/pacemaker/cib/region-view.ts';
import { defaultLogPath, readLastLoggedFailure } from '../../lib/pacemaker/failure-log.ts';
import type { Measurer } from '../measurements/measurer.ts';
import { readTopic, type Measurements, type Topic } from '../measurements/topic.ts';

const topic: Topic<string> = { name: 'failure', subject: 'its last failure', schema: z.string() };
const maxMessageLength = 500;

/** Returns what is left of a truncated exit reason; undefined if the reason is whole. */
function readBeginning({ reason }: NodeView): string | undefined {
  return reason?.endsWith(truncationMark) === true ? reason.slice(0, -truncationMark.length) : undefined;
}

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
    topic,
    intervalMs: 1000,
    limitMs: 5000,
    measure: ({ view, node }) => Promise.resolve(readMessage(view.resource, findNode(view, node))),
  };
}

/** Replaces each truncated exit reason by the published message that continues it. */
export function completeExitReasons(view: View, measurements: Measurements | undefined): View {
  const nodes = view.nodes.map((node) => {
    const beginning = readBeginning(node);
    const reading = readTopic(measurements, node, topic);
    const isContinued = beginning !== undefined && 'value' in reading && reading.value.startsWith(beginning);
    return isContinued ? { ...node, reason: reading.value } : node;
  });
  return { ...view, nodes };
}
