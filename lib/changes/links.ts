// The nodes of a change. Only a lock is waited for without a limit, so that no hanging disk or node delays a repair for
// long.
import { setTimeout as sleep } from 'node:timers/promises';
import { waitAtMost, monotonicMs, timeOfDayMs } from '../host/clock.ts';
import type { Argv } from '../host/processes/exec.ts';
import type { LockHolder, LockHolderStartResult, LockRefusal } from '../host/processes/long-running.ts';
import type { HoldingHosts, NodeRefusal } from './current.ts';
import type { RecordItem } from './entry.ts';
import { parseGreeting } from './holder.ts';
import { listStoreLines } from './store.ts';
import type { Work } from './work.ts';

/** The connection to the holder on one node. After a reboot or a cut, the link starts a new holder. */
type Link = Readonly<{
  /** The node's copy of the record. */
  listItems: () => readonly RecordItem[];
  readClockMs: () => number;
  /**
   * Shows the work, and makes `items` the node's copy. Returns false unless the node has confirmed all writes so far.
   */
  send: (work: Work, items: readonly RecordItem[] | undefined) => Promise<boolean>;
  /** Starts a holder, if the last one is gone. */
  revive: () => Promise<void>;
  isLost: () => boolean;
  release: () => Promise<void>;
}>;

const retryMs = 3000;

/** `onReturn` is called when a new holder runs. `signal` ends the attempts. */
async function openLink(
  hold: () => Promise<LockHolderStartResult>,
  onReturn: () => void,
  signal: AbortSignal,
): Promise<Link | LockRefusal> {
  const first = await hold();
  if ('refused' in first) return first;
  const greeting = parseGreeting(first.readOutput());
  const offsetMs = (greeting.clockMs ?? timeOfDayMs()) - monotonicMs();
  let { items } = greeting;
  let holder: LockHolder | undefined = first;
  let attempt: Promise<void> | undefined;
  let requests = 0;
  const replaceHolder = async (): Promise<void> => {
    const next = await hold();
    if ('refused' in next) return;
    holder = next;
    items = parseGreeting(next.readOutput()).items;
    onReturn();
  };
  const revive = async (): Promise<void> => {
    if (holder !== undefined || signal.aborted) return;
    attempt ??= replaceHolder().finally(() => (attempt = undefined));
    await attempt;
  };
  const keep = async (): Promise<void> => {
    while (!signal.aborted) {
      await holder?.ended;
      holder = undefined;
      await sleep(retryMs, undefined, { ref: false });
      await revive();
    }
  };
  void keep();
  const send: Link['send'] = async (work, wanted = items) => {
    const present = holder;
    if (present === undefined) return false;
    requests += 1;
    const n = requests;
    present.write([`show - ${JSON.stringify(work)}`, ...listStoreLines(items, wanted), `confirm ${n}`].join('\n'));
    items = wanted;
    return (await present.waitForLine(`confirmed ${n}`)) && !/^unwritten$/m.test(present.readOutput());
  };
  return {
    listItems: () => items,
    readClockMs: () => Math.round(monotonicMs() + offsetMs),
    send,
    revive,
    isLost: () => holder === undefined,
    release: async () => holder?.release(),
  };
}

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
