// One change, from its lock to its outcome. See docs/decisions/0069.
import { randomBytes } from 'node:crypto';
import { hostname } from 'node:os';
import { timeOfDayMs, waitAtMost } from '../host/clock.ts';
import { cleanLine } from '../host/foreign-text.ts';
import { startLockHolder } from '../host/processes/long-running.ts';
import { getOwnPid } from '../host/processes/processes.ts';
import { maskSecretForms } from '../host/secrets/forms.ts';
import type { CurrentChange, HoldingHosts } from './current.ts';
import type { ChangeEntry, RecordItem } from './entry.ts';
import { holderArgv } from './holder.ts';
import { createLinks, type Links } from './links.ts';
import { listChanges, findLastSequence, maxItemBytes, mergeItems } from './record.ts';
import { findUnfinished } from './unfinished.ts';
import { workSchema } from './work.ts';

export const thisHost: HoldingHosts = { hold: (_, argv, signal) => startLockHolder(argv, signal) };

/** The name of `thisHost` in messages. */
export const nameThisHost = (): readonly string[] => [hostname()];

export type OpenChange = CurrentChange &
  Readonly<{
    /** Records the outcome, if there is one, and releases the nodes. */
    end: (outcome?: ChangeEntry['outcome']) => Promise<void>;
    /** For a process that is about to exit. */
    interrupt: () => void;
  }>;

const clean = (text: string): string => maskSecretForms(cleanLine(text, 200));

type ChangeIdentity = Pick<ChangeEntry, 'id' | 'command' | 'args' | 'by' | 'from' | 'pid' | 'isExclusive'>;

type Writer = Readonly<{
  links: Links;
  listItems: () => readonly RecordItem[];
  /**
   * The entry enters the record once it has a summary. Returns the connected nodes that have not confirmed it in time.
   */
  write: (news: Partial<ChangeEntry>, waitMs: number) => Promise<readonly string[]>;
}>;

/** Keeps the entry of one change, and writes it to its nodes, along with all that their copies lack. */
function createWriter(identity: ChangeIdentity, warn: (text: string) => void): Writer {
  let content: Partial<ChangeEntry> = {};
  let revision = 0;
  const links = createLinks(() => void write({}, 0));
  const listItems = () => [...links.byNode.values()].flatMap((link) => link.listItems());
  const buildEntry = (): ChangeEntry => {
    const writtenMs = [...links.byNode.values()][0]?.readClockMs() ?? timeOfDayMs();
    const start = { sequence: findLastSequence(listItems()) + 1, beganMs: writtenMs };
    if (content.summary !== undefined) content = { ...start, ...content };
    revision += 1;
    return { ...identity, ...start, ...content, writtenMs, revision };
  };
  const write: Writer['write'] = async (news, waitMs) => {
    if (Buffer.byteLength(JSON.stringify(news)) < maxItemBytes / 2) content = { ...content, ...news };
    else warn('the region file and its differences are too large for the record of changes');
    if (links.byNode.size === 0) return [];
    const entry = buildEntry();
    const items = entry.summary === undefined ? undefined : mergeItems([...listItems(), entry]);
    const failures = [...links.byNode].map(async ([node, { send, isLost }]) =>
      (await waitAtMost(waitMs, send(workSchema.parse(entry), items))) === true || isLost() ? [] : [node],
    );
    return (await Promise.all(failures)).flat();
  };
  return { links, listItems, write };
}

export function openChange(call: Omit<ChangeIdentity, 'id' | 'pid'>, warn: (text: string) => void): OpenChange {
  const { command, by, isExclusive } = call;
  const id = randomBytes(6).toString('hex');
  const pid = getOwnPid();
  const { links, listItems, write } = createWriter({ ...call, id, pid }, warn);
  const holder = `${command} by ${by}, process ${pid}, since ${new Date(timeOfDayMs()).toISOString()}`;
  const waitMs = isExclusive ? 10_000 : 1000;
  const lastWaitMs = isExclusive ? 10_000 : 3000;
  const closers: (() => Promise<void>)[] = [];
  let summary: string | undefined;
  const add = async (news: Partial<ChangeEntry>): Promise<void> => {
    summary ??= '';
    await write({ summary, ...news }, waitMs);
  };
  const end: OpenChange['end'] = async (outcome) => {
    if (isExclusive && outcome === 'done' && findUnfinished(listChanges(listItems()), timeOfDayMs()) !== undefined)
      summary ??= 'nothing was left to do';
    await waitAtMost(lastWaitMs, Promise.all([...links.byNode.values()].map(({ revive }) => revive())));
    const failed = summary === undefined ? [] : await write({ summary, outcome }, lastWaitMs);
    if (failed.length > 0)
      warn(`the record of changes could not be written on ${failed.join(', ')}: check the disk of /var/lib/cfha`);
    await links.close(lastWaitMs);
    await Promise.all(closers.map((close) => close()));
  };
  return {
    id,
    getLockOwner: () => (isExclusive && links.byNode.size > 0 ? by : undefined),
    lock: (hosts, names) => links.add(hosts, names, holderArgv(id, holder, hosts !== thisHost)),
    join: async (hosts, names) => {
      if (links.byNode.size > 0) return;
      const argv = holderArgv(id, '', hosts !== thisHost);
      await waitAtMost(waitMs, Promise.all(names.map((name) => links.add(hosts, [name], argv))));
    },
    closeAtEnd: (close) => void closers.push(close),
    begin: (text) => {
      if (summary === undefined || summary === '') summary = clean(text);
      return add({});
    },
    step: (step) => void add({ step: { ...step, says: clean(step.says) } }),
    describe: add,
    end,
    interrupt: () => void write({ outcome: 'interrupted' }, 0),
  };
}
