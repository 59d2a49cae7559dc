// Reads and writes a node's copy of the record. This is shell, because a node may have an older cfha, or none yet.
import { findLastLine, type Hosts } from '../host/hosts.ts';
import type { ChangeEntry, RecordItem } from './entry.ts';
import { listChanges, maxItemBytes, parseItems } from './record.ts';

/** Only root can enter this folder. */
export const recordFolder = '/var/lib/cfha/changes';

/** Prints the items in the folder `$record`. A file may be replaced meanwhile, so a failure leads to a second reading. */
export const printItemsScript = `print_items() {
  [ ! -d "$record" ] || find "$record" -maxdepth 1 -type f -name '*.json' -exec head -v -c ${maxItemBytes} {} +
}
print_items || print_items`;

export type RegionChanges = Readonly<{
  /** The oldest first. */
  entries: readonly ChangeEntry[];
  items: readonly RecordItem[];
  /** The nodes whose copy could not be read. */
  missing: readonly Readonly<{ node: string; problem: string }>[];
}>;

/** Reads the copies of the nodes, and merges them. */
export async function readChanges({ names, run }: Hosts, folder = recordFolder): Promise<RegionChanges> {
  const argv = ['sh', '-c', `record=$1\n${printItemsScript}`, 'changes', folder] as const;
  const answers = await Promise.all(
    names.map(async (node) => ({ node, ...(await run(node, { argv, timeoutMs: 60_000 })) })),
  );
  const items = answers.flatMap(({ stdout }) => parseItems(stdout));
  const missing = answers
    .filter(({ code }) => code !== 0)
    .map(({ node, failure, stderr }) => ({ node, problem: failure ?? findLastLine(stderr) ?? 'no answer' }));
  return { entries: listChanges(items), items, missing };
}
