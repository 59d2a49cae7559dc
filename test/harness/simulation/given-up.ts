// An administrator promotes a node that has missed a promotion, and so gives up a timeline whose number is then used
// again.
import { pick } from '../random.ts';
import { primaryOf } from './administrator.ts';
import { evaluateSoon } from './cluster/controller.ts';
import { isLastingReader } from './cluster/roles.ts';
import { write } from './cluster/store.ts';
import { isLive, later, span, tell, type Node, type World } from './world.ts';

/** From the start of the fault to the return of the chosen node, in ms. */
const absenceMs = 45_000;

function keepOff(world: World, node: Node | undefined, ms: number): void {
  if (node === undefined) return;
  node.standbyModeUntil = world.now + ms;
  evaluateSoon(world, node);
  later(world, ms + 100, () => evaluateSoon(world, node));
}

/**
 * `chosen` is stopped while the primary changes. When it returns, the others are stopped cleanly, and start again at
 * any moment.
 */
export function giveUpTimeline(world: World, chosen: Node): void {
  if (isLastingReader(world, chosen)) return;
  keepOff(world, chosen, absenceMs + 5000);
  // PostgreSQL lets a standby stream once the primary's WAL is as long as its own, so a short timeline is the dangerous
  // one.
  world.idleUntil = world.now + absenceMs + 5000;
  later(world, 8000, () => keepOff(world, primaryOf(world), 5000));
  later(world, absenceMs, () => {
    for (const node of world.nodes.filter((other) => other !== chosen)) {
      const absences = [span(world, 8000, 20_000), span(world, 20_000, 40_000)];
      keepOff(world, node, pick(world.random, node === primaryOf(world) ? absences : [0, ...absences]));
    }
    later(world, 8000, () => consent(world, chosen));
  });
}

function consent(world: World, node: Node): void {
  if (!isLive(node) || node.lrm.role !== 'started' || world.nodes.some(({ lrm }) => lrm.role === 'promoted')) return;
  tell(world, node.name, 'an administrator accepts any loss for its promotion');
  world.chosen = node;
  write(world, node, { node: node.name, lifetime: 'reboot', name: 'pg-accept-loss', value: 'all' });
}
