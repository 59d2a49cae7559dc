// Compares a moved server with its source, by an inventory of each (inventory-sql.ts). All programs run as the service
// user.
import { quoted } from '../../../lib/host/processes/shell.ts';
import { OperationalError } from '../../../lib/host/processes/exec.ts';
import { clientFunctions, listDatabases, splitLines, tryScript, type Client } from './clients.ts';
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

// Reads the result's inventory, then the source's. Rows are compared by their number if one side has no checksum.
// Passwords and settings may be secrets, so their values are not printed.
const listLossesProgram = `BEGIN { FS = "\\t" }
function count(value) { sub(/ checksum .*/, "", value); return value }
function is_same(a, b) { return a "" == b "" || ($2 ~ /rows$/ && count(a) "" == count(b) "" && !(a ~ /checksum/ && b ~ /checksum/)) }
$1 != "must" { next }
FILENAME == ARGV[1] { found[$2, $3] = $4; lines[$0]; next }
$0 in lines { next }
!(($2, $3) in found) { print $2 " " $3 " is missing"; next }
is_same($4, found[$2, $3]) { next }
$2 == "password" || $2 == "setting" { print $2 " " $3 " differs"; next }
{ name = $3; place = ""; if (match(name, / in [^ ]*$/)) { place = substr(name, RSTART); name = substr(name, 1, RSTART - 1) }
  print $2 place ": the source has " name ": " $4 ", and the copy has " name ": " found[$2, $3] }`;

const listRemarksProgram = `BEGIN { FS = "\\t" }
FILENAME == ARGV[1] && $1 != "must" { found[$2, $3, $4] }
$1 != "may" { next }
FILENAME == ARGV[1] { print "remark kept " $2 "\\t" $3; next }
!(($2, $3, $4) in found || ($2, $3, "?") in found) { print "remark lost " $2 "\\t" $3 }`;

/**
 * Shell functions, in addition to `clientFunctions`. SOURCE and RESULT are files with an inventory.
 *
 * - `print_inventory CONNECTION DEPTH` prints the inventory of a server, and fails if a database cannot be read.
 * - `print_inventories DEPTH CONNECTION FILE CONNECTION FILE` reads two servers at the same time.
 * - `list_losses SOURCE RESULT` prints what the result lacks, and `list_remarks SOURCE RESULT` prints the lines for
 *   `listMoveNotes`.
 * - `require_no_loss SOURCE RESULT REMEDY` fails with the first losses, or else prints the remarks.
 */
export const comparisonFunctions = `${clientFunctions}print_database() { run_script "$1" "$3" ${quoted(databaseSql)} "$2"; }
print_server() { run_script "$1" postgres ${quoted(serverSql)} "$2"; }
print_inventory() {
  print_server "$1" "$2"
  each_database "$1" print_database "$1" "$2"
}
print_inventories() {
  print_inventory "$2" "$1" >"$3" &
  first=$!
  print_inventory "$4" "$1" >"$5" &
  second=$! failed=0
  wait "$first" || failed=1
  wait "$second" || failed=1
  return "$failed"
}
list_losses() { LC_ALL=C awk ${quoted(listLossesProgram)} "$2" "$1"; }
list_remarks() { LC_ALL=C awk ${quoted(listRemarksProgram)} "$2" "$1"; }
require_no_loss() {
  losses=$(list_losses "$1" "$2")
  if [ -z "$losses" ]; then list_remarks "$1" "$2"; return; fi
  echo "the copy differs from the source. $3" >&2
  printf '%s\\n' "$losses" | awk 'NR <= 4 { print substr($0, 1, 500) } END { if (NR > 4) print "and " NR - 4 " more" }' >&2
  exit 1
}
`;
