// The connection of a change to its holder on one node. After a reboot or a cut, the link starts a new holder.
import { setTimeout as sleep } from 'node:timers/promises';
import { monotonicMs, timeOfDayMs } from '../host/clock.ts';
import type { LockHolder, LockHolderStartResult, LockRefusal } from '../host/processes/long-running.ts';
import type { RecordItem } from './entry.ts';
import { parseGreeting } from './holder.ts';
import { listStoreLines } from './store.ts';
import type { Work } from './work.ts';

export type Link = Readonly<{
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
export async function openLink(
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
    [holder, { items }] = [next, parseGreeting(next.readOutput())];
    onReturn();
  };
  const revive = async (): Promise<void> => {
    if (holder === undefined && !signal.aborted)
      await (attempt ??= replaceHolder().finally(() => (attempt = undefined)));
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
    const [present, n] = [holder, (requests += 1)];
    if (present === undefined) return false;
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
