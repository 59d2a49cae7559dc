// cfha confirm-loss: records that an administrator has seen the commits which a rejoin has discarded.
import { mergeItems } from '../lib/changes/record.ts';
import { recordFolder } from '../lib/changes/marks.ts';
import { listStoreLines, readChanges, storeArgv } from '../lib/changes/store.ts';
import { performChange, type ChangeOptions, type Proposal } from '../lib/command/change.ts';
import { timeOfDayMs } from '../lib/host/clock.ts';
import { findLastLine, type Hosts } from '../lib/host/hosts.ts';
import { describeCaller } from '../lib/host/login/caller.ts';
import { OperationalError } from '../lib/host/processes/exec.ts';
import type { Terminal } from '../lib/host/terminal.ts';
import { listLossItems, type LossItem } from '../lib/loss/item.ts';
import { describeDiscardedWal, isSettled, keptFolders } from '../lib/loss/rules.ts';

/** `record`: the folder of each host's copy. */
type Copies = Hosts & { readonly record?: string };

/** The other copies of the record follow by themselves, and the status obeys a confirmation in any copy. */
export function confirmLossCommand(copies: Copies, options: ChangeOptions, terminal: Terminal): Promise<number> {
  const by = terminal.caller ?? describeCaller();
  return performChange({ plan: () => proposeConfirmation(copies, by) }, options, terminal);
}

async function proposeConfirmation(copies: Copies, by: string): Promise<Proposal> {
  const { items, missing } = await readChanges(copies, copies.record);
  const unread = missing.map(({ node, problem }) => `the record of ${node} cannot be read: ${problem}`);
  const names = copies.names.filter((name) => !missing.some(({ node }) => node === name));
  if (names.length === 0) return { refused: unread.join('; '), todo: 'run the command as root, on a node that works' };
  if (items.length === 0)
    return {
      refused: `no record of a region or a pair is on ${names.join(', ')}`,
      todo: 'run the command on a node, or with the region file',
    };
  const all = listLossItems(mergeItems(items));
  const open = all.filter((item) => !isSettled(item));
  const notes = [...describeSettledFolders(all), ...unread];
  if (open.length === 0) return { nothing: ['no loss waits for a confirmation', ...notes].join('; ') };
  return {
    plan: open.map(({ discarded }) => `confirm the loss of ${describeDiscardedWal(discarded)}`),
    warnings: [
      `A later rejoin may then remove that WAL: a node keeps its ${keptFolders} newest folders. Copy what you need for longer.`,
      ...notes,
    ],
    run: async (report) => {
      const confirmed = open.map((item) => ({
        ...item,
        revision: item.revision + 1,
        confirmed: { by, atMs: timeOfDayMs() },
      }));
      for (const name of names) await store(confirmed, name, copies);
      const says = 'The loss is confirmed. cfha status stops showing it within seconds; cfha history keeps it.';
      report('end', { code: 0, says: [says] }, says);
      return 0;
    },
  };
}

function describeSettledFolders(items: readonly LossItem[]): readonly string[] {
  return [...Map.groupBy(items, ({ discarded }) => discarded.node)].flatMap(([node, own]) => {
    const folders = own.slice(-keptFolders).flatMap((item) => (isSettled(item) ? item.discarded.folder : []));
    return folders.length === 0 ? [] : `${node} has saved earlier WAL in ${folders.join(', ')}`;
  });
}

async function store(items: readonly LossItem[], name: string, { run, record = recordFolder }: Copies): Promise<void> {
  const input = `${listStoreLines([], items).join('\n')}\n`;
  const { code, failure, stderr } = await run(name, { argv: storeArgv(record), input, timeoutMs: 60_000 });
  if (code !== 0)
    throw new OperationalError(`${record} cannot be written on ${name}: ${failure ?? findLastLine(stderr) ?? ''}`);
}
