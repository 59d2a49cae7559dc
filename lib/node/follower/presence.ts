// Lets the commands for a running region tell one that still follows its old server from a broken one.
import type { Hosts } from '../../host/hosts.ts';
import { followerRecordFile } from './record.ts';

export const followingRegion = {
  says: 'the region follows its old server, and has no database of its own yet',
  todo: 'cfha cutover REGION.yaml; or, to give the move up: cfha cutover REGION.yaml --abort',
} as const;

export const followingRegionMessage = `${followingRegion.says}. To take over: ${followingRegion.todo}`;

/** A node that does not answer counts as one without a follower. */
export async function hasFollower({ run }: Pick<Hosts, 'run'>, nodes: readonly string[]): Promise<boolean> {
  const ask = (node: string) => run(node, { argv: ['test', '-e', followerRecordFile], timeoutMs: 120_000 });
  return (await Promise.all(nodes.map(ask))).some(({ code }) => code === 0);
}
