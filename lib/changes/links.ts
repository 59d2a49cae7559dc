// The nodes of a change. Only a lock is waited for without a limit, so that no hanging disk or node delays a repair for
// long.
import { waitAtMost } from '../host/clock.ts';
import type { Argv } from '../host/processes/exec.ts';
import type { HoldingHosts, NodeRefusal } from './current.ts';
import { openLink, type Link } from './link.ts';

export type Links = Readonly<{
  byNode: ReadonlyMap<string, Link>;
  /** Adds all nodes or none. They are taken in the order of their names, so that one of two commands gets them all. */
  add: (hosts: HoldingHosts, names: readonly string[], argv: Argv) => Promise<NodeRefusal | undefined>;
  /** Ends all holders. */
  close: (waitMs: number) => Promise<void>;
}>;

/** `onNews` is called when nodes were added, or one has returned. */
export function createLinks(onNews: () => void): Links {
  const byNode = new Map<string, Link>();
  const closed = new AbortController();
  const releaseAll = (links: Iterable<Link>) => Promise.all([...links].map(({ release }) => release()));
  const add: Links['add'] = async (hosts, names, argv) => {
    const added = new Map<string, Link>();
    const refused = new AbortController();
    const signal = AbortSignal.any([closed.signal, refused.signal]);
    for (const node of names.filter((name) => !byNode.has(name)).toSorted()) {
      const link = await openLink(() => hosts.hold(node, argv, signal), onNews, signal);
      if ('refused' in link) {
        await releaseAll(added.values());
        refused.abort();
        return { ...link, node };
      }
      added.set(node, link);
    }
    for (const [node, link] of added) byNode.set(node, link);
    onNews();
    return undefined;
  };
  const close: Links['close'] = async (waitMs) => {
    await waitAtMost(waitMs, releaseAll(byNode.values()));
    closed.abort();
  };
  return { byNode, add, close };
}
