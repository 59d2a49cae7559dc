// Which standbys could serve the application as the primary. The watcher writes the attribute `unfit` at any moment,
// and older agents ignore it. So fitness only chooses among standbys that are equally safe, and no wait for a fit
// standby is endless.
import { preventsPromotion } from '../../meta/attributes.ts';
import type { RuleArguments } from '../decision.ts';
import { findNode, readAttribute } from './attributes.ts';
import { isReaderNode } from './readers.ts';
import { isNodeRecovering } from './recovery/progress.ts';

export function isUnfit(node: string, { snapshot, call }: RuleArguments): boolean {
  return readAttribute(snapshot, call, { node, key: 'unfit' }) !== undefined;
}

/** Returns true for a running standby against whose promotion nothing is known, apart from the state of its data. */
export function isFitStandby(node: string, context: RuleArguments): boolean {
  const { snapshot, call } = context;
  const found = findNode(snapshot, node);
  if (found?.online !== true || found.role !== 'Unpromoted' || isUnfit(node, context)) return false;
  const obstacle = readAttribute(snapshot, call, { node, key: 'obstacle' });
  return !isReaderNode(node, context) && !isNodeRecovering(node, context) && !preventsPromotion(obstacle);
}
