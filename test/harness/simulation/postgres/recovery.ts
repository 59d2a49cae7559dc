// Recoveries that take longer than an action of Pacemaker, or never end.
import { onServer, tell, type Node, type Server, type World } from '../world.ts';

export function prolongRecoveries(world: World, takes: readonly (number | 'for ever')[]): void {
  for (const node of world.nodes) {
    const ms = takes[node.index];
    node.nextRecoveryMs = ms === 'for ever' ? Infinity : ms;
  }
}

/** Calls `run` at the end of a recovery, which usually takes `ms`. */
export function recover(world: World, node: Node, { ms, run }: { ms: number; run: () => void }): void {
  const { server, nextRecoveryMs = ms } = node;
  const advances = nextRecoveryMs !== Infinity;
  if (node.nextRecoveryMs !== undefined) tell(world, node.name, `begins a recovery of ${nextRecoveryMs / 1000} s`);
  node.nextRecoveryMs = undefined;
  server.recovering = { run: server.run, advances };
  const end = (): void => {
    server.recovering = undefined;
    run();
  };
  if (advances) onServer(world, node, { ms: nextRecoveryMs, run: end });
}

export function findRecovery({ recovering, run }: Server): Server['recovering'] {
  return recovering?.run === run ? recovering : undefined;
}
