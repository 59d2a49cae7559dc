// The goal that Corosync's links return quickly after a stall. pcs changes a link only in a stopped cluster, although
// Corosync applies these options at a reload. So bootstrap edits corosync.conf itself.
import type { RegionContext } from '../../context.ts';
import { calculateStallTimes, listLinkTimers } from '../../../region/inventory/corosync-timeouts.ts';
import type { HostFacts } from '../../look/facts.ts';
import type { Goal } from '../../engine/goal.ts';
import { requireOnEachNode } from '../../hosts/goals.ts';
import { getOwn } from '../../../lib/own-property.ts';
import { buildGoalCall } from '../../../lib/host/node-calls/call.ts';
import { linkOptionsCall } from './link-options.ts';

const listLinks = ({ corosync }: HostFacts): readonly string[] =>
  corosync?.nodes.some(({ second }) => second !== undefined) === true ? ['0', '1'] : ['0'];

export function buildLinkTimersGoal(context: RegionContext): Goal {
  const timers = Object.entries(listLinkTimers(context.spec)).map(([name, value]) => [`knet_${name}`, value] as const);
  const options = timers.map((pair) => pair.join('=')).join(' ');
  const listProblems = (host: HostFacts): string[] =>
    (host.corosync?.lacksKnet === true ? [] : listLinks(host))
      .filter((link) => timers.some(([name, value]) => getOwn(host.corosync?.links, link)?.[name] !== value))
      .map((link) => `link ${link} lacks ${options}`);
  return {
    id: 'cluster/link-timers',
    title: `Corosync’s links have the timers for a stall of ${String(calculateStallTimes(context.spec).survived)} s`,
    ...requireOnEachNode(context, listProblems, (host, on) => [
      {
        on,
        summary: 'set the timers of Corosync’s links',
        ...buildGoalCall(linkOptionsCall, { links: listLinks(host).length, options: Object.fromEntries(timers) }),
      },
    ]),
  };
}
