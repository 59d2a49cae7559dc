// Reads from a node attribute why the agent refused to start a former primary: that node has WAL that the present
// primary lacks.
import { unknownForkSuffix } from '../../../agent/rules/rejoin/divergence.ts';
import { getNodeName, getAttribute, type NodeView, type View } from '../../../lib/pacemaker/cib/region-view.ts';

type RecordedDivergence = Readonly<Record<'bytes' | 'timeline' | 'from' | 'to', string>> & {
  /**
   * False if the LSN of the divergence is unknown: then `from` is the earliest possible LSN, and `bytes` an upper
   * limit.
   */
  readonly isPointKnown: boolean;
};

/** Returns the divergence from the primary that the node's agent has recorded; undefined if there is none. */
export function readRecordedDivergence(view: View, node: NodeView | undefined): RecordedDivergence | undefined {
  const text = getAttribute(view, node, 'evidence') ?? '';
  const [, bytes, timeline, from, to, more] = /^diverged (\d+) (\d+) (\S+) (\S+)(?: (\S+))?$/.exec(text) ?? [];
  if (bytes === undefined || timeline === undefined || from === undefined || to === undefined) return undefined;
  return { bytes, timeline, from, to, isPointKnown: more !== unknownForkSuffix };
}

/** Describes the WAL that the node loses when it becomes a standby; undefined if no divergence is recorded. */
export function describeDivergedWal(view: View, node: NodeView | undefined): string | undefined {
  const found = readRecordedDivergence(view, node);
  if (found === undefined) return undefined;
  const { bytes, timeline, from, to, isPointKnown } = found;
  const what = isPointKnown
    ? `${bytes} bytes of WAL that only ${getNodeName(node)} has (timeline ${timeline}, ${from} to ${to})`
    : `WAL that only ${getNodeName(node)} has, up to ${to} on timeline ${timeline}: its first LSN is unknown, because both nodes wrote on that timeline (an effect of restart_on_promote=true); at most ${bytes} bytes, from ${from}`;
  return `${what}; preserved on that node in ${view.parameters['tmpdir'] ?? 'tmpdir'}/kept, with a list of the transactions`;
}
