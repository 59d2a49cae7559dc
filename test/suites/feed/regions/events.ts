// What happens to a feed on the testbed, one event after the other, while both regions write.
import { writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { editFeedFile } from '../../../harness/feed/command.ts';
import { sqlOn } from '../../../harness/region/several.ts';
import type { Stage } from '../../../harness/region/stage.ts';
import { expect, waitUntil } from '../../../harness/waiting.ts';
import { asApplication, callFeed, untilBeat, untilPair, untilStatus, type FeedStage } from './stage.ts';

/**
 * `play` returns what was measured. A time is printed with its goal, and fails no test: six nodes share this machine.
 */
export type FeedEvent = Readonly<{ name: string; play: (feed: FeedStage) => Promise<string> }>;

const formatTime = (ms: number, goalSeconds: number): string =>
  `${(ms / 1000).toFixed(1)} s (goal ${goalSeconds} s: ${ms <= goalSeconds * 1000 ? 'met' : 'MISSED'})`;

/** The fencing that follows switches a node on again. */
const endings: Readonly<Record<string, (region: Stage, primary: string) => Promise<unknown>>> = {
  plug: (region, primary) => region.testbed.power('off', primary),
  'kill -9': (region, primary) => region.must(primary, ['pkill', '-9', '-x', 'postgres']),
  switchover: (region, primary) => region.must(primary, ['cfha', 'switchover', '--yes']),
};

const untilOtherPrimary = (region: Stage, former: string): Promise<boolean> =>
  waitUntil('another primary', async () => (await region.look())?.promoted.join() === region.otherThan(former), 300);

const roleChanges = [1, 2, 3].flatMap((round) =>
  Object.entries(endings).map(([name, end]): FeedEvent => ({
    name: `${name} ${round}`,
    play: async (feed) => {
      const { first, global } = feed;
      const primary = await untilPair(first);
      if (feed.carriesSlots) await untilStatus(feed, /failover: {2}ready/);
      const measure = async (): Promise<number> => {
        await untilOtherPrimary(first, primary);
        const wanted = { sinceMs: Date.now(), age: 5 };
        return (await untilBeat(feed, global, wanted)) - wanted.sinceMs;
      };
      const [, ms] = await Promise.all([end(first, primary), measure()]);
      return `backlog under 5 s after ${formatTime(ms, 10)}`;
    },
  })),
);

const sqlAt = async (region: Stage, sql: string): Promise<string> => sqlOn(region, await untilPair(region), sql);

async function measureReturn(feed: FeedStage): Promise<string> {
  const sinceMs = Date.now();
  return `backlog under 5 s after ${(((await untilBeat(feed, feed.global, { sinceMs, age: 5 })) - sinceMs) / 1000).toFixed(1)} s`;
}

/** Cuts the line between region 10 and the global database while `work` runs. */
async function whileCut({ global, first }: FeedStage, work: () => Promise<unknown>): Promise<void> {
  const route = (verb: string) =>
    Promise.all(global.nodes.map((node) => global.must(node, ['ip', 'route', verb, 'blackhole', first.vip])));
  await route('add');
  await work().finally(() => route('del'));
}

const firstLine = (status: string): string => status.split('\n')[0]?.slice(0, 150) ?? '';

export const events: readonly FeedEvent[] = [
  ...roleChanges,
  {
    name: 'plug of the standby',
    play: async (feed) => {
      const { first, global } = feed;
      const primary = await untilPair(first);
      await first.testbed.power('off', first.otherThan(primary));
      const arrived = untilBeat(feed, global, { sinceMs: Date.now(), age: 600 });
      const isFenced = async () => (await first.look())?.text.includes('OFFLINE:');
      const fencedMs = await waitUntil('the standby is fenced', isFenced, 300).then(() => Date.now());
      return `the feed continues after the fencing plus ${formatTime(Math.max(0, (await arrived) - fencedMs), 2)}`;
    },
  },
  {
    name: '1000 rows a second for 60 s',
    play: async (feed) => {
      await untilPair(feed.first);
      writeFileSync(
        feed.path('burst.sql'),
        "insert into t1 (id, name) select nextval('ids'), 'burst' from generate_series(1, 20);\n",
      );
      await feed.first.must(
        'admin',
        asApplication(feed, feed.first, ['pgbench', '-n', '-R50', '-t3000', '-f', feed.path('burst.sql')]),
      );
      const sinceMs = Date.now();
      return `backlog under 1 s after ${formatTime((await untilBeat(feed, feed.global, { sinceMs, age: 1 })) - sinceMs, 10)}`;
    },
  },
  {
    name: 'region cut for 5 minutes',
    play: async (feed) => {
      await whileCut(feed, () => Promise.all([sleep(300_000), untilStatus(feed, /stopped/)]));
      return measureReturn(feed);
    },
  },
  {
    name: 'global restarted',
    play: async (feed) => {
      const primary = await untilPair(feed.global);
      await feed.global.must(primary, ['cfha', 'restart', primary, '--yes']);
      return measureReturn(feed);
    },
  },
  {
    name: 'plug of the global primary',
    play: async (feed) => {
      const primary = await untilPair(feed.global);
      await feed.global.testbed.power('off', primary);
      await untilOtherPrimary(feed.global, primary);
      return measureReturn(feed);
    },
  },
  { name: 'verify after the failures', play: expectSameRows },
  {
    name: 'table added, dropped, resynchronised',
    play: async (feed) => {
      await sqlAt(feed.global, 'delete from t7 where id % 1000000000000 <= 100');
      writeFileSync(
        feed.path('new.sql'),
        'create table disks (id bigint primary key); alter table t8 drop ems_id, add size int',
      );
      await callFeed(feed, `apply-ddl ${feed.path('new.sql')} --yes`);
      await sqlAt(feed.first, "insert into disks values (nextval('ids'))");
      for (const command of ['add-table disks', 'drop-table t200']) await callFeed(feed, `${command} --yes`);
      editFeedFile({ file: feed.path('feed.yaml') }, { exclude_tables: ['t200'] });
      return (await callFeed(feed, 'resync t7 --yes')).trim().split('\n').at(-1) ?? '';
    },
  },
  {
    name: 'schema difference',
    play: async (feed) => {
      await sqlAt(feed.first, 'alter table beats add note text');
      const status = await untilStatus(feed, /schema, .*lacks the columns note/);
      await sqlAt(feed.global, 'alter table beats add note text');
      return firstLine(status);
    },
  },
  {
    name: 'conflict',
    play: async (feed) => {
      for (const region of [feed.global, feed.first])
        await sqlAt(region, `insert into t9 (id, name) values (10000000050000, '${region.name}')`);
      const status = await untilStatus(feed, /conflict, .*duplicate key/);
      await callFeed(feed, 'skip --region 10 --yes');
      if (feed.carriesSlots)
        await untilStatus(feed, /incomplete/).then(() => callFeed(feed, 'repair --region 10 --yes'));
      return firstLine(status);
    },
  },
  {
    name: 'limit of WAL reached',
    play: async (feed) => {
      const segment = "select from pg_logical_emit_message(true, 'x', ''), pg_switch_wal(), pg_sleep(1);";
      const limit = (value: string) =>
        `alter system set max_slot_wal_keep_size = ${value}; alter system set wal_keep_size = ${value}; select pg_reload_conf();`;
      await whileCut(feed, async () => {
        await untilStatus(feed, /stopped/);
        await sqlAt(feed.first, `${limit("'96MB'")} ${segment.repeat(10)} checkpoint; ${limit('default')}`);
        await untilStatus(feed, /lost, .*exceeded max_slot_wal_keep_size/);
      });
      if (feed.carriesSlots) await callFeed(feed, 'repair --region 10 --yes');
      return 'reported as lost, and repaired';
    },
  },
  { name: 'verify at the end', play: expectSameRows },
];

/** Compares all rows. This also runs before the first repair, which would hide what a role change has lost. */
async function expectSameRows(feed: FeedStage): Promise<string> {
  const excluded = await sqlAt(feed.global, 'select (select count(*) from sessions) + (select count(*) from dialogs)');
  expect(excluded === '0', `${excluded} rows of excluded tables are in the global database`);
  const compared = (await callFeed(feed, 'verify')).trim().split('\n').at(-1) ?? '';
  return `${compared}; excluded tables are empty`;
}
