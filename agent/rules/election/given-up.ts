// A promotion that gives up a later timeline may start another timeline with the same number, which PostgreSQL cannot tell apart. The node
// attribute `given-up` makes a node that may have the former one compare its data before it follows a primary.
import type { RuleArguments } from '../../decision.ts';
import type { Step } from '../../steps.ts';
import { findNode, readAttribute, setAttribute, setOwnAttribute } from '../attributes.ts';

/** Returns the steps that mark the nodes that have started those timelines, and each stopped server, which may have followed them. */
export function markGivenUpTimelines(
  promotedLater: readonly string[],
  { snapshot, call }: RuleArguments,
): readonly Step[] {
  if (promotedLater.length === 0) return [];
  const isStopped = (node: string): boolean => findNode(snapshot, node)?.role === undefined;
  return call.members
    .filter((node) => node !== call.node && (promotedLater.includes(node) || isStopped(node)))
    .flatMap((node) => setAttribute(snapshot, call, { node, key: 'givenUp', value: 'yes', must: true }));
}

export function mayHaveGivenUpTimeline({ snapshot, call }: RuleArguments): boolean {
  return readAttribute(snapshot, call, { node: call.node, key: 'givenUp' }) !== undefined;
}

/** Returns the step that deletes this node's mark, once PGSQL.lock has taken its place or the node is promoted. */
export function deleteGivenUpMark(context: RuleArguments): readonly Step[] {
  return mayHaveGivenUpTimeline(context)
    ? setOwnAttribute(context.snapshot, context.call, { key: 'givenUp', value: undefined, must: true })
    : [];
}
