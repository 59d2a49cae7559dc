// Enters discarded WAL into this node's copy of the record, and bounds the folders that keep such WAL. The agent calls
// this, so the record is read here without a schema: only root writes it.
import { dirname, join } from 'node:path';
import { recordFolder } from '../changes/marks.ts';
import { timeOfDayMs } from '../host/clock.ts';
import { readTextIfSmall } from '../host/files/bounded-read.ts';
import { removeDirectoryTree } from '../host/files/directories.ts';
import { listDirectory, makeDirectory, replaceFile } from '../host/files/disk.ts';
import type { User } from '../host/identity.ts';
import { formatErrorMessage } from '../host/system-error.ts';
import { parseJson } from '../json.ts';
import type { CommitList } from '../postgres/wal/waldump.ts';
import type { DiscardedWal, LossItem } from './item.ts';
import { isSettled, keptFolders } from './rules.ts';

const rootOwner = { uid: 0, gid: 0 };

type KeptWal = Pick<DiscardedWal, 'node' | 'folder' | 'isSynchronous'> & { readonly list: CommitList };

export function summarizeKeptWal({ list: { transactions, incomplete }, ...place }: KeptWal): DiscardedWal {
  const [first, last] = [transactions[0], transactions.at(-1)].map((one) => one?.committed.replace(/\.\d+/, ''));
  const commits = transactions.length;
  const isComplete = incomplete === undefined;
  return { ...place, commits, isComplete, first, last, savedMs: timeOfDayMs() };
}

/**
 * Returns a warning if the record cannot be written, or else an empty text. A full system disk must not stop a rejoin.
 */
export function recordKeptWal(discarded: DiscardedWal, user: User, record = recordFolder): string {
  // The id orders these items by their time.
  const id = Math.round(discarded.savedMs).toString(16).padStart(12, '0');
  const item: LossItem = { id, revision: 0, sequence: 0, discarded };
  try {
    makeDirectory(record, { ...rootOwner, mode: 0o700 });
    replaceFile(join(record, `${id}.0.json`), `${JSON.stringify(item)}\n`, { ...rootOwner, mode: 0o600 });
    for (const folder of listRemovableFolders(discarded, record)) removeDirectoryTree(folder, user);
    return '';
  } catch (error) {
    return `the kept WAL was not recorded for cfha status, or an older folder was not removed: ${formatErrorMessage(error)}`;
  }
}

/** A folder without an item, as from an older release, is never removed. */
function listRemovableFolders({ node, folder }: DiscardedWal, record: string): readonly string[] {
  const items = listDirectory(record)
    .toSorted()
    .map((name) => parseJson(readTextIfSmall(join(record, name), 4096)) as Partial<LossItem> | undefined)
    .filter((item): item is LossItem => item?.discarded?.node === node)
    .filter(({ discarded }) => dirname(discarded.folder) === dirname(folder));
  const latest = new Map(items.map((item) => [item.discarded.folder, item]));
  latest.delete(folder);
  return [...latest.values()]
    .slice(0, 1 - keptFolders)
    .filter(isSettled)
    .map(({ discarded }) => discarded.folder);
}
