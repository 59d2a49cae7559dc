// A partition in which clients still reach both servers, and only the standby reaches the fence device, late. In that
// window pgsql's primary accepts commits without its standby, and loses them when it is fenced.
import type { Ending, Pair } from '../../harness/endings/ending.ts';
import { shell } from '../../harness/migration/by-hand.ts';
import type { Stage } from '../../harness/region/stage.ts';
import { waitForPower, waitForPrimary } from '../../harness/region/until.ts';
import { addressOf, switchAddress } from '../../harness/testbed/layout.ts';
import { waitUntil } from '../../harness/waiting.ts';

/** `add`: the node cannot reach the address; `del`: it can again. */
async function route(stage: Stage, node: string, how: Readonly<Record<string, 'add' | 'del'>>): Promise<void> {
  for (const [address, word] of Object.entries(how))
    await stage.must(node, ['ip', 'route', word, 'unreachable', `${address}/32`]);
}

/** Returns one value from the node's own server. */
export async function queryValue(stage: Stage, node: string, sql: string): Promise<string> {
  return (await shell(stage, node, `runuser -u postgres -- env -C / psql -XAtq -c "${sql}"`)).trim();
}

/**
 * Separates the servers from each other and from the fence device. After the primary has closed the standby's
 * connection and `meanwhile` has ended, the standby alone reaches the fence device. The standby then fences the
 * primary, and is promoted.
 */
export async function partitionWithLateFencing(
  stage: Stage,
  { primary, standby }: Pair,
  meanwhile: (pair: Pair) => Promise<void>,
): Promise<void> {
  await route(stage, primary, { [addressOf(standby)]: 'add', [switchAddress]: 'add' });
  await route(stage, standby, { [addressOf(primary)]: 'add', [switchAddress]: 'add' });
  const senders = 'select count(*) from pg_stat_replication';
  const isClosed = async (): Promise<boolean> => (await queryValue(stage, primary, senders)) === '0';
  await waitUntil(`${primary} closes its connection to ${standby}`, isClosed, 90);
  await meanwhile({ primary, standby });
  await route(stage, standby, { [switchAddress]: 'del' });
  await waitUntil(`${primary} is fenced`, () => Promise.resolve(!stage.testbed.isOn(primary)), 150);
  await route(stage, standby, { [addressOf(primary)]: 'del' });
  await waitForPrimary(stage, standby, 180);
  await waitForPower(stage);
}

/** Several monitors of the primary: an agent that drops the standby does so within this time. */
const enoughMs = 15_000;

/** Returns how many rows the client writes, after 50 rows or 15 s. */
export async function countRowsMeanwhile(stage: Stage, node: string): Promise<number> {
  const count = async (): Promise<number> =>
    Number(
      await shell(
        stage,
        node,
        `runuser -u postgres -- env -C / psql -XAtq -d vmdb_production -c 'table cfha_client' | wc -l`,
      ),
    );
  const before = await count();
  const until = performance.now() + enoughMs;
  const more = async (): Promise<number | undefined> => {
    const rows = (await count()) - before;
    return rows >= 50 || performance.now() > until ? rows : undefined;
  };
  return waitUntil('rows arrive, or 15 s have passed', more, 60);
}

export const partition: Ending = {
  name: 'the servers are partitioned, and the standby fences the primary late',
  level: 'full',
  seconds: 240,
  disrupt: (stage, pair) =>
    partitionWithLateFencing(stage, pair, async ({ primary }) => {
      stage.say(`${await countRowsMeanwhile(stage, primary)} rows without the standby`);
    }),
};
