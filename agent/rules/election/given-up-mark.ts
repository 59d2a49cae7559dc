// The node attribute `given-up`: the node may have a timeline whose loss an administrator has accepted (give-up.ts).
import type { RuleArguments } from '../../decision.ts';
import type { Step } from '../../steps.ts';
import { readAttribute, setOwnAttribute } from '../attributes.ts';

export function hasGivenUpMark(node: string, { snapshot, call }: RuleArguments): boolean {
  return readAttribute(snapshot, call, { node, key: 'givenUp' }) !== undefined;
}

export function mayHaveGivenUpTimeline(context: RuleArguments): boolean {
  return hasGivenUpMark(context.call.node, context);
}

/** Returns the step that deletes this node's mark, once PGSQL.lock has taken its place or the node is promoted. */
export function deleteGivenUpMark(context: RuleArguments): readonly Step[] {
  return mayHaveGivenUpTimeline(context)
    ? setOwnAttribute(context.snapshot, context.call, { key: 'givenUp', value: undefined, must: true })
    : [];
}
