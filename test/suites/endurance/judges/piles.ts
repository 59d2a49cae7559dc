// Nothing piles up: what a node holds between two events is compared with what the young region held.
import type { Stage } from '../../../harness/region/stage.ts';
import { shell } from '../../../harness/region/words.ts';

/** `script` prints one line for each item. `limit`: the most items, given those of the young region. */
type Pile = Readonly<{ name: string; script: string; limit: (young: number) => number }>;

/** The items of each pile on one node. */
export type Inventory = ReadonlyMap<string, readonly string[]>;

const plus = (more: number) => (young: number) => young + more;
const query = (sql: string): string => `runuser -u postgres -- psql -XAtc "${sql}"`;
const ids = (element: string): string => `echo "$cib" | sed -En 's/.*<(${element}) (.* )?id="([^"]*)".*/\\3/p'`;

/** The job of a timer never has the state `running`. It ends by itself, and counts among the processes of cfha. */
const lastingUnits = "$(systemctl list-units --state=running --plain --no-legend 'cfha-*.service' | cut -d' ' -f1)";
const services = `$(systemctl show --property=MainPID --value ${lastingUnits} | grep '^[1-9]')`;

/** The record of changes has a file for each command, within its quota. */
const folders = '/etc/cfha /run/cfha* /var/lib/cfha* /var/log/cfha /tmp /var/tmp /dev/shm';

const piles: readonly Pile[] = [
  // A login that waits is missing in pg_stat_activity.
  { name: 'processes of postgres', script: 'ps -u postgres -o args=', limit: plus(8) },
  { name: 'processes of cfha', script: "pgrep --list-full --full '^/usr/sbin/cfha '", limit: plus(4) },
  { name: 'slots', script: query('select slot_name from pg_replication_slots'), limit: plus(1) },
  {
    name: 'files of cfha',
    script: `find $(ls -d ${folders} 2>/dev/null) -ignore_readdir_race -type f ! -path '/var/lib/cfha/changes/*' ! -path '/dev/shm/qb-*'`,
    limit: plus(20),
  },
  {
    name: 'files beside the data',
    script: 'ls -Ad "$home"/* "$home"/.cfha/* "$home"/*/* | grep -v "^$data/"',
    limit: plus(6),
  },
  { name: 'files in the data directory', script: 'ls -A "$data"', limit: plus(6) },
  {
    name: 'files that wait for the archive',
    script: `find "$data/pg_wal/archive_status" -name '*.ready'`,
    limit: plus(8),
  },
  // wal_keep_size and max_wal_size are 64 segments each.
  { name: 'segments of WAL', script: `ls "$data/pg_wal" | grep -E '^[0-9A-F]{24}'`, limit: () => 140 },
  {
    name: 'constraints',
    script: ids('rsc_location|rsc_order|rsc_colocation'),
    limit: plus(0),
  },
  { name: 'attributes', script: ids('nvpair'), limit: plus(12) },
  { name: 'packet rules', script: 'nft list ruleset; ip rule; ip route show table all', limit: plus(0) },
  {
    name: 'open files of the services',
    script: `for pid in ${services}; do readlink /proc/$pid/fd/* || true; done`,
    limit: plus(30),
  },
  {
    name: 'megabytes of the services’ memory',
    script: `for pid in ${services}; do seq -f "$(ps -o args= $pid): %g" $(awk '/^RssAnon/ { print int($2 / 1024) }' /proc/$pid/status); done`,
    limit: (young) => 2 * young,
  },
];

export async function takeInventory(stage: Stage, node: string): Promise<Inventory> {
  const { data, home } = stage.paths;
  const scripts = piles.map(({ script }) => `echo ==\n${script}`);
  const text = await shell(
    stage,
    node,
    [`cd /; data=${data} home=${home} cib=$(cibadmin --query)`, ...scripts].join('\n'),
  );
  const [, ...lists] = text.split(/^==\n/m);
  return new Map(piles.map(({ name }, n) => [name, (lists[n] ?? '').split('\n').filter(Boolean)]));
}

/** `young`: the inventories of both roles. Returns each pile that is too high, with some of its new items. */
export function judgePiles(now: Inventory, young: readonly Inventory[]): readonly string[] {
  return piles.flatMap(({ name, limit }) => {
    const items = now.get(name) ?? [];
    const known = young.map((inventory) => inventory.get(name) ?? []);
    const most = Math.max(...known.map(({ length }) => length));
    if (items.length <= limit(most)) return [];
    const added = items.filter((item) => !known.flat().includes(item));
    return [`${name} pile up: ${items.length}, but ${most} in the young region\n${added.slice(-30).join('\n')}`];
  });
}
