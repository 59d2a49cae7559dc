// cfha confirm-loss: records that an administrator has seen the commits which a rejoin has discarded, and the
// replication slots that a failover has lost.
import { mergeItems } from '../../lib/changes/record.ts';
import { recordFolder } from '../../lib/changes/marks.ts';
import { listStoreLines, readChanges, storeArgv } from '../../lib/changes/store.ts';
import { performChange, type ChangeOptions, type Proposal } from '../../lib/command/change.ts';
import { timeOfDayMs } from '../../lib/host/clock.ts';
import { findLastLine, type Hosts } from '../../lib/host/hosts.ts';
import { describeCaller } from '../../lib/host/login/caller.ts';
import { runChecked } from '../../lib/host/processes/checked.ts';
import { OperationalError, type Argv } from '../../lib/host/processes/exec.ts';
import type { Terminal } from '../../lib/host/terminal.ts';
import { listLossItems, type LossItem } from '../../lib/loss/item.ts';
import { describeDiscardedWal, isSettled, keptFolders } from '../../lib/loss/rules.ts';
import { writeAttributeArgv } from '../../lib/pacemaker/attributes.ts';
import { parseCluster, queryCibArgv } from '../../lib/pacemaker/cib/state.ts';
import { attributes } from '../../meta/attributes.ts';
import { formatSlotNames, parseConsumerSlots } from '../../meta/consumer-slots.ts';

/** `record`: the folder of each host's copy. */
type Copies = Hosts & { readonly record?: string };

/** The other copies of the record follow by themselves, and the status obeys a confirmation in any copy. */
export function confirmLossCommand(copies: Copies, options: ChangeOptions, terminal: Terminal): Promise<number> {
  const by = terminal.caller ?? describeCaller();
  return performChange({ plan: () => proposeConfirmation(copies, by) }, options, terminal);
}

const removalWarning = `A later rejoin may then remove that WAL: a node keeps its ${keptFolders} newest folders. Copy what you need for longer.`;

/** `deletion`: the command that removes the record of these slots, on `host`. */
type LostSlots = Readonly<{ names: string; host: string; deletion: Argv }>;

/** A site that is a single server has no CIB. */
async function findLostSlots({ run }: Copies, hosts: readonly string[]): Promise<readonly LostSlots[]> {
  const found: LostSlots[] = [];
  for (const host of hosts) {
    const cib = await run(host, { argv: queryCibArgv, timeoutMs: 10_000 });
    if (cib.code !== 0) continue;
    for (const { name: node, attributes: values } of Object.values(parseCluster(cib, '').nodes))
      for (const [name, value] of Object.entries(values.forever).filter(([key]) => key.endsWith(lostSlotsSuffix))) {
        const deletion = writeAttributeArgv({ node, name, lifetime: 'forever', value: undefined });
        found.push({ names: formatSlotNames(parseConsumerSlots(value)), host, deletion });
      }
  }
  return found;
}

/** The attribute's name begins with that of the resource. */
const lostSlotsSuffix = attributes.lostSlots.name('');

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
  const slots = await findLostSlots(copies, names);
  const plan = [
    ...open.map(({ discarded }) => `confirm the loss of ${describeDiscardedWal(discarded)}`),
    ...new Set(slots.map(({ names }) => `confirm that the consumers of the slots ${names} lack changes`)),
  ];
  if (plan.length === 0) return { nothing: ['no loss waits for a confirmation', ...notes].join('; ') };
  return {
    plan,
    warnings: open.length === 0 ? notes : [removalWarning, ...notes],
    run: async (report) => {
      const confirmed = open.map((item) => ({
        ...item,
        revision: item.revision + 1,
        confirmed: { by, atMs: timeOfDayMs() },
      }));
      if (confirmed.length > 0) for (const name of names) await store(confirmed, name, copies);
      for (const { host, deletion } of slots)
        await runChecked((command) => copies.run(host, command), deletion, { timeoutMs: 60_000 });
      const kept = open.length === 0 ? '' : '; cfha history keeps it';
      const says = `The loss is confirmed. cfha status stops showing it within seconds${kept}.`;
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
