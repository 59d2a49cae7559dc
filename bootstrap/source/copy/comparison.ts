// Compares a moved server with its source, by an inventory of each (inventory-sql.ts). All programs run as the service
// user.
import { OperationalError } from '../../../lib/host/processes/exec.ts';
import { listDatabases, splitLines, tryScript, type Client } from './clients.ts';
import {
  databaseObjectsSql,
  databaseRemarksSql,
  prologueSql,
  rowsSql,
  serverObjectsSql,
  serverRemarksSql,
  serverSettingsSql,
  type InventoryDepth,
} from './inventory-sql.ts';
import { describeFailure, expectSuccess } from './programs.ts';
import type { Remark } from './remarks.ts';

const serverSql = serverSettingsSql + prologueSql + serverObjectsSql + serverRemarksSql;
const databaseSql = prologueSql + databaseObjectsSql + rowsSql + databaseRemarksSql;

/** The lines that the scripts of inventory-sql.ts print. */
export type Inventory = readonly Item[];

type Item = Readonly<{ rank: string; kind: string; name: string; value: string }>;

export function parseInventory(text: string): Inventory {
  return splitLines(text).map((line) => {
    const [rank = '', kind = '', name = '', value = ''] = line.split('\t');
    return { rank, kind, name, value };
  });
}

/** Throws `OperationalError` if a database cannot be read, unless `onUnreadable` takes that error. */
export async function readInventory(
  client: Client,
  depth: InventoryDepth,
  onUnreadable?: (database: string, error: string) => void,
): Promise<Inventory> {
  const texts = [expectSuccess(await tryScript(client, 'postgres', serverSql, depth))];
  for (const database of await listDatabases(client)) {
    const result = await tryScript(client, database, databaseSql, depth);
    if (result.code !== 0) onUnreadable?.(database, describeFailure(result));
    texts.push(onUnreadable === undefined ? expectSuccess(result) : result.stdout);
  }
  return texts.flatMap(parseInventory);
}

/** Waits for both inventories even if one fails, so that no program outlives the comparison. */
export async function readBoth(
  source: Promise<Inventory>,
  copy: Promise<Inventory>,
): Promise<readonly [source: Inventory, copy: Inventory]> {
  const failed = (await Promise.allSettled([source, copy])).find((one) => one.status === 'rejected');
  if (failed !== undefined) throw failed.reason;
  return [await source, await copy];
}

const formatKey = ({ kind, name }: Item): string => `${kind}\t${name}`;
const formatItem = (item: Item): string => `${formatKey(item)}\t${item.value}`;
const isRequired = ({ rank }: Item): boolean => rank === 'must';

/** Rows are compared by their number if one side has no checksum. */
function hasSameCount({ kind, value }: Item, other: string): boolean {
  const count = (text: string): string => text.replace(/ checksum .*/s, '');
  const hasChecksums = value.includes('checksum') && other.includes('checksum');
  return kind.endsWith('rows') && !hasChecksums && count(value) === count(other);
}

/** Passwords and settings may be secrets, so their values are not printed. */
function describeLoss({ kind, name, value }: Item, found: string | undefined): string {
  if (found === undefined) return `${kind} ${name} is missing`;
  if (kind === 'password' || kind === 'setting') return `${kind} ${name} differs`;
  const [place = ''] = / in [^ ]*$/.exec(name) ?? [];
  const object = name.slice(0, name.length - place.length);
  return `${kind}${place}: the source has ${object}: ${value}, and the copy has ${object}: ${found}`;
}

/** Returns what the copy lacks. */
export function listLosses(source: Inventory, copy: Inventory): readonly string[] {
  const kept = copy.filter(isRequired);
  const [items, values] = [new Set(kept.map(formatItem)), new Map(kept.map((one) => [formatKey(one), one.value]))];
  return source.flatMap((item) => {
    if (!isRequired(item) || items.has(formatItem(item))) return [];
    const found = values.get(formatKey(item));
    return found !== undefined && hasSameCount(item, found) ? [] : [describeLoss(item, found)];
  });
}

export function listRemarks(source: Inventory, copy: Inventory): readonly Remark[] {
  const items = new Set(copy.filter((item) => !isRequired(item)).map(formatItem));
  const isLost = (item: Item): boolean => !items.has(formatItem(item)) && !items.has(`${formatKey(item)}\t?`);
  const toRemarks = (fate: string, inventory: Inventory): readonly Remark[] =>
    inventory.filter(({ rank }) => rank === 'may').map(({ kind, name }) => ({ kind: `${fate} ${kind}`, name }));
  return [...toRemarks('kept', copy), ...toRemarks('lost', source.filter(isLost))];
}

/** Throws `OperationalError` with the first losses, or else returns the remarks. */
export function requireNoLoss(source: Inventory, copy: Inventory, remedy: string): readonly Remark[] {
  const losses = listLosses(source, copy);
  if (losses.length === 0) return listRemarks(source, copy);
  const shown = losses.slice(0, 4).map((loss) => loss.slice(0, 500));
  const more = losses.length > shown.length ? [`and ${losses.length - shown.length} more`] : [];
  throw new OperationalError([`the copy differs from the source. ${remedy}`, ...shown, ...more].join('\n'));
}
