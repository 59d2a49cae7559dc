// Tells the agents that this standby could not serve the application, so that they prefer another one.
import {
  findNode,
  findPrimaryNode,
  getAttribute,
  isPrimary,
  type NodeView,
  type View,
} from '../../lib/pacemaker/cib/region-view.ts';
import { isSameNode } from '../../lib/pacemaker/node-name.ts';
import { isReader } from '../../lib/pacemaker/node-roles.ts';
import { listPromotableNodes } from '../../lib/pacemaker/standbys.ts';
import { attributes } from '../../meta/attributes.ts';
import { serverTopic } from '../../status/facts/topics/server.ts';
import type { Problem } from '../../status/judge/finding.ts';
import { findUnfitness } from '../../status/judge/fitness.ts';
import type { Region } from '../../status/judge/region.ts';
import { readValue } from '../../status/judge/servers/members.ts';
import { readMeasuredRegion } from '../../status/read.ts';
import type { Actor } from '../actor.ts';
import { isSettled, type MeasureContext } from '../measurer.ts';
import { writeAttribute } from '../../operate/roles/change/programs.ts';

/** The mark stays as it is without a primary, because the election then reads it, and without a measurement. */
async function renewMark({ view, node, exec, log }: MeasureContext, mayMark: boolean): Promise<string | undefined> {
  const own = findNode(view, node);
  const marked = getAttribute(view, own, 'unfit');
  const problem =
    mayMark && hasRivals(view, own) ? judgeOwnFitness(await readMeasuredRegion(view, exec), node) : undefined;
  if (problem === 'unknown' || problem?.code === marked) return marked;
  const { name, lifetime } = attributes.unfit;
  await writeAttribute({ node, name: name(view.resource), lifetime, value: problem?.code }, exec);
  log(describeMark(problem));
  return problem?.code;
}

function hasRivals(view: View, node: NodeView | undefined): boolean {
  return node?.role === 'Unpromoted' && !isReader(node) && listPromotableNodes(view).length > 2;
}

function describeMark(problem: Problem | undefined): string {
  return problem === undefined
    ? 'this node is no longer marked as unfit'
    : `other standbys are preferred, because ${problem.says}`;
}

function judgeOwnFitness(region: Region, node: string): Problem | 'unknown' | undefined {
  const compared = region.members.filter(({ name, role }) => role === 'primary' || isSameNode(name, node));
  const isMeasured = compared.every((member) => readValue(region, member, serverTopic) !== undefined);
  return findUnfitness(region, node) ?? (isMeasured ? undefined : 'unknown');
}

const renewIfSettled = async (context: MeasureContext, mayMark: boolean): Promise<string | undefined> =>
  isSettled(context) && isPrimary(context.view, findPrimaryNode(context.view))
    ? renewMark(context, mayMark)
    : undefined;

export const fitnessMarker: Actor<string> = {
  topic: { name: 'unfit' },
  intervalMs: 5000,
  limitMs: 20_000,
  act: (context) => renewIfSettled(context, true),
  withdraw: (context) => renewIfSettled(context, false),
};
