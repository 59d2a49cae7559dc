// The whole message of a node's last failure. The CIB has only its first 127 bytes, and the cause often comes last.
// Pure.
import * as z from 'zod';
import { truncationMark } from '../../../agent/reasons.ts';
import type { NodeView, View } from '../../../lib/pacemaker/cib/region-view.ts';
import { readTopic, type Measurements, type Topic } from '../topic.ts';

export const failureTopic: Topic<string> = { name: 'failure', subject: 'its last failure', schema: z.string() };

/** Returns what is left of a truncated exit reason; undefined if the reason is whole. */
export function readBeginning({ reason }: NodeView): string | undefined {
  return reason?.endsWith(truncationMark) === true ? reason.slice(0, -truncationMark.length) : undefined;
}

/** Replaces each truncated exit reason by the published message that continues it. */
export function completeExitReasons(view: View, measurements: Measurements | undefined): View {
  const nodes = view.nodes.map((node) => {
    const beginning = readBeginning(node);
    const reading = readTopic(measurements, node, failureTopic);
    const isContinued = beginning !== undefined && 'value' in reading && reading.value.startsWith(beginning);
    return isContinued ? { ...node, reason: reading.value } : node;
  });
  return { ...view, nodes };
}
