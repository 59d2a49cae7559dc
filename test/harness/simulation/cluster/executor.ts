// Pacemaker's local executor: one action of the instance at a time, and the recurring monitor.
import { perform, type Order, type Outcome } from '../agent/agent.ts';
import { isMonitorHeld } from '../agent/storage-guard.ts';
import { controllerOf } from './membership.ts';
import { write } from './store.ts';
import { onNode, span, tell, type Node, type Role, type World } from '../world.ts';

/** `joinsStart`: the order stands for the wait for a pending start, and so shares its failure. */
type Work = Readonly<{ order: Order; joinsStart?: boolean; done: (outcome: Outcome) => void }>;

export function enqueue(world: World, node: Node, work: Work): void {
  const { lrm } = node;
  const done = (outcome: Outcome): void => {
    lrm.busy = false;
    work.done(outcome);
    next(node);
  };
  lrm.queue.push(() => {
    lrm.busy = true;
    if (work.joinsStart === true && lrm.failed && lrm.hasFailedStart === true) done({ exit: 'generic' });
    else perform(world, node, { order: work.order, done });
  });
  next(node);
}

/**
 * Records that a DC orders a start, and returns false if an earlier DC still awaits one. The model begins again in each
 * membership. In Pacemaker a DC finishes its transition first, and only the successor of a lost DC orders a pending
 * start again (`create_pending_start`).
 */
export function claimStart(controller: Node, { lrm }: Node): boolean {
  if ((controller.members & lrm.startedBy) !== 0) return false;
  lrm.startedBy = controller.bit;
  return true;
}

function next({ lrm }: Node): void {
  if (!lrm.busy) lrm.queue.shift()?.();
}

const words = { stopped: undefined, started: 'Unpromoted', promoted: 'Promoted' } as const;

/** Records the role after an action, as the cluster sees it. */
export function take(world: World, node: Node, role: Role): void {
  const { lrm } = node;
  if (lrm.role !== role) write(world, node, { node: node.name, state: { role: words[role] } });
  lrm.role = role;
}

/** The monitors of a role; earlier ones are cancelled. */
export function watch(world: World, node: Node): void {
  const which = ++node.lrm.watch;
  const intervalMs = node.lrm.role === 'promoted' ? 3000 : 4000;
  const again = (ms: number): void => onNode(world, node, { ms, run: monitor });
  const monitor = (): void => {
    if (node.lrm.watch !== which || node.lrm.role === 'stopped') return;
    if (isMonitorHeld(world, node)) return again(intervalMs);
    const done = (outcome: Outcome): void => {
      if (node.lrm.watch !== which) return;
      if (outcome.exit === (node.lrm.role === 'promoted' ? 'promoted' : 'success')) return again(intervalMs);
      // The CIB shows a stopped server at once. That is modelled only where a promotion waits for it, so other seeds
      // keep their events.
      if (outcome.exit === 'notRunning' && isPromotionForced(world))
        write(world, node, { node: node.name, state: { role: undefined } });
      fail(world, node, `monitor: ${outcome.exit}`);
    };
    enqueue(world, node, { order: { action: 'monitor' }, done });
  };
  again(span(world, 100, 1000));
}

export function unwatch(node: Node): void {
  node.lrm.watch++;
}

export function fail(world: World, node: Node, why: string): void {
  tell(world, node.name, `fails (${why})`);
  node.lrm.failed = true;
  const controller = controllerOf(world, node);
  if (controller !== undefined) world.hooks.evaluate(controller);
}

const isPromotionForced = ({ chosen, nodes }: World): boolean =>
  chosen !== undefined ||
  nodes.some(({ name, copy }) => copy.nodes[name]?.attributes.reboot['pg-accept-loss'] === 'all');
