// The roles of nodes, which are part of the CIB's configuration.
import { isReader } from '../../../../lib/pacemaker/node-roles.ts';
import { isLive, later, tell, type Node, type World } from '../world.ts';
import { write } from './store.ts';

/** True if the node's own copy of the CIB makes it a reader. */
const knowsItIsReader = ({ copy, name }: Node): boolean => isReader(copy.nodes[name]);

export const isLastingReader = ({ schedule }: World, { index }: Node): boolean =>
  schedule.reader === true && index === schedule.nodes - 1;

/** Makes a node a reader, and a standby again after `ms`. Like bootstrap, a change needs all nodes. */
export function makeReader(world: World, node: Node, ms: number): void {
  const isComplete = (): boolean =>
    world.nodes.every((each) => each.stack && isLive(each) && each.members === (1 << world.nodes.length) - 1);
  // A partition may undo the change, so the administrator keeps looking.
  const revert = (): void => {
    if (isComplete() && knowsItIsReader(node)) changeRole(world, node, false);
    later(world, 3000, revert);
  };
  if (!isComplete()) return;
  changeRole(world, node, true);
  later(world, ms, revert);
}

function changeRole(world: World, node: Node, reader: boolean): void {
  tell(world, node.name, `becomes a ${reader ? 'reader' : 'standby'}`);
  write(world, node, { node: node.name, reader });
  world.hooks.evaluate(node);
}
