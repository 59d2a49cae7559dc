// Keeps the entry of one change, and writes it to the nodes of that change, along with all that their copies lack.
import { timeOfDayMs, waitAtMost } from '../host/clock.ts';
import type { ChangeEntry, RecordItem } from './entry.ts';
import { createLinks, type Links } from './links.ts';
import { findLastSequence, maxItemBytes, mergeItems } from './record.ts';
import { workSchema } from './work.ts';

export type ChangeIdentity = Pick<ChangeEntry, 'id' | 'command' | 'args' | 'by' | 'from' | 'pid' | 'isExclusive'>;

type Writer = Readonly<{
  links: Links;
  listItems: () => readonly RecordItem[];
  /**
   * The entry enters the record once it has a summary. Returns the connected nodes that have not confirmed it in time.
   */
  write: (news: Partial<ChangeEntry>, waitMs: number) => Promise<readonly string[]>;
}>;

export function createWriter(identity: ChangeIdentity, warn: (text: string) => void): Writer {
  let content: Partial<ChangeEntry> = {};
  let revision = 0;
  const links = createLinks(() => void write({}, 0));
  const listItems = () => [...links.byNode.values()].flatMap((link) => link.listItems());
  const buildEntry = (): ChangeEntry => {
    const writtenMs = [...links.byNode.values()][0]?.readClockMs() ?? timeOfDayMs();
    const start = { sequence: findLastSequence(listItems()) + 1, beganMs: writtenMs };
    if (content.summary !== undefined) content = { ...start, ...content };
    return { ...identity, ...start, ...content, writtenMs, revision: (revision += 1) };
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
