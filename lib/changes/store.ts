// Reads and writes a node's copy of the record. This is shell, because the holder of a change (holder.ts) writes
// with it, also on a host that has no cfha yet.
import { recordFolder } from './marks.ts';
import { findLastLine, type Hosts } from '../host/hosts.ts';
import type { Argv } from '../host/processes/exec.ts';
import type { ChangeEntry, RecordItem } from './entry.ts';
import { formatItem, listChanges, maxItemBytes, nameItem, parseItems } from './record.ts';

/**
 * Prints the items in the folder `$record`. A file may be replaced meanwhile, so a failure leads to a second reading.
 */
export const printItemsScript = `print_items() {
  [ ! -d "$record" ] || find "$record" -maxdepth 1 -type f -name '*.json' -exec head -v -c ${maxItemBytes} {} +
}
print_items || print_items`;

/**
 * The shell function for a line of `listStoreLines`. A folder that is removed meanwhile, as by `cfha remove`, stays
 * removed.
 */
export const storeFunction = `made='' failed=''
store() {
  [ -n "$made" ] || { (umask 022; mkdir -p "\${record%/*}") && mkdir -p "$record" && made=1; } || return
  [ -d "$record" ] || return 0
  if [ "$1" = drop ]; then [ -n "$failed" ] || rm -f "$record/$2"; return; fi
  printf '%s\\n' "$3" >"$record/$$.new" && sync "$record/$$.new" && mv "$record/$$.new" "$record/$2" && sync "$record" && return
  rm -f "$record/$$.new"
  failed=1
  return 1
}`;

/**
 * Returns the lines that turn a copy with the items `present` into one with `wanted`. After a failed write, nothing is
 * dropped.
 */
export function listStoreLines(present: readonly RecordItem[], wanted: readonly RecordItem[]): readonly string[] {
  const had = new Set(present.map(nameItem));
  const kept = new Set(wanted.map(nameItem));
  return [
    ...wanted
      .filter((item) => !had.has(nameItem(item)))
      .map((item) => `put ${nameItem(item)} ${formatItem(item)}`)
      .toReversed(),
    ...[...had].filter((name) => !kept.has(name)).map((name) => `drop ${name}`),
  ];
}

const storeScript = `umask 077
record=$1
${storeFunction}
while read -r verb name text; do store "$verb" "$name" "$text" || exit; done`;

/** Takes the lines of `listStoreLines` as its input. */
export const storeArgv = (folder: string): Argv => ['sh', '-c', storeScript, 'store', folder];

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
