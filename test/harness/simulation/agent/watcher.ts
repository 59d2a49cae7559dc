// The watcher, with its real rules. Each of its commands takes effect some time after the decision, when the facts may have changed.
import { findFenceablePrimary, findReasonNotToReport } from '../../../../operate/watcher/rules.ts';
import { fail } from '../cluster/executor.ts';
import { orderFencing } from '../cluster/fencing.ts';
import { onNode, span, tell, type Node, type World } from '../world.ts';
import { buildView, drawCommandMs } from './view.ts';

/** Reports a dead postmaster, as soon as no action of the agent runs. */
export function reportDeadPostmaster(world: World, node: Node): void {
  if (world.schedule.watcher !== true) return;
  const decide = (): void => {
    if (node.server.up || !node.stack) return;
    if (node.lrm.busy) return onNode(world, node, { ms: 300, run: decide });
    if (findReasonNotToReport({ view: buildView(world, node), node: node.name }) !== undefined) return;
    world.counts.watcherReports++;
    onNode(world, node, { ms: drawCommandMs(world), run: () => deliverReport(world, node) });
  };
  onNode(world, node, { ms: span(world, 1, 100), run: decide });
}

function deliverReport(world: World, node: Node): void {
  if (node.stack && node.lrm.role !== 'stopped') fail(world, node, 'reported by the watcher');
}

/** Lets each other node query the power state of an unresponsive node, and fence that node without delay if it is off. */
export function fenceIfPoweredOff(world: World, lost: Node): void {
  if (world.schedule.watcher !== true) return;
  for (const node of world.nodes.filter((other) => other !== lost && other.stack)) {
    const decide = (): void => {
      const target = findFenceablePrimary({ view: buildView(world, node), node: node.name });
      if (target !== lost.name || lost.power || world.fencingFails !== 'no') return;
      world.counts.watcherFencings++;
      tell(world, node.name, `its watcher finds ${lost.name} off`);
      onNode(world, node, { ms: drawCommandMs(world), run: () => node.stack && orderFencing(world, node, lost) });
    };
    onNode(world, node, { ms: span(world, 300, 2000), run: decide });
  }
}
