// A subscriber outside the region, through switchovers, killed primaries and lost standbys, on PostgreSQL 17.
import { readdirSync } from 'node:fs';
import { parentOf, readProc } from '../../../../harness/agent/call.ts';
import type { Cluster } from '../../../../harness/agent/cluster.ts';
import {
  configure,
  killServer,
  leave,
  lose,
  join_,
  monitor,
  transition,
  vip,
  type Step,
} from '../../../../harness/agent/scenario.ts';
import { nodeFolder } from '../../../../harness/agent/side.ts';
import { start } from '../../../../harness/postgres/instance.ts';
import { expect, waitUntil } from '../../../../harness/waiting.ts';
import type { ServersCase } from '../case.ts';

const parameters = {
  node_list: 'n1 n2',
  replication_slot_name: 'cf',
  logical_slots: 'synchronised',
  primary_conninfo_opt: 'dbname=postgres',
  demote_to: 'standby',
  election: 'published',
  rejoin: 'rewind',
};
const settings = [
  'wal_level = logical',
  'sync_replication_slots = on',
  'hot_standby_feedback = on',
  'full_page_writes = on',
];

/** A region of n1 and n2, and the server g outside it, which subscribes to table t. */
class Feed {
  primary = 'n1';
  standby = 'n2';
  private last = 0;
  readonly region: Cluster;
  constructor(region: Cluster) {
    this.region = region;
  }

  async begin(): Promise<void> {
    const { region } = this;
    await region.does(...['n1', 'n2'].flatMap((node) => settings.map((line) => configure(node, line))));
    await region.replicates();
    await start({ name: 'g', rig: region.side.rig, folder: nodeFolder(region.side, 'g'), data: region.data('g') });
    for (const node of ['n1', 'g']) await region.ask(node, 'create table t (id int primary key)');
    await region.ask('n1', 'create publication p for table t');
    const from = `host=${region.side.root}/vip user=postgres dbname=postgres`;
    await region.ask(
      'g',
      `create subscription s connection '${from}' publication p with (copy_data = false, failover = true)`,
    );
  }

  async write(): Promise<number> {
    this.last++;
    await this.region.ask(this.primary, `insert into t values (${this.last})`);
    return this.last;
  }

  async rows(node: string): Promise<string> {
    const [row] = await this.region.ask<{ rows: string | null }>(
      node,
      "select string_agg(id::text, ' ' order by id) as rows from t",
    );
    return row?.rows ?? '';
  }

  /** Waits until the subscriber has all rows of the primary, and no other. */
  async untilSame(what: string): Promise<void> {
    await this.write();
    await waitUntil(
      `g has the rows of ${this.primary} ${what}`,
      async () => (await this.rows('g')) === (await this.rows(this.primary)),
      60,
    );
  }

  /** Waits until the standby has a slot with which the subscriber could continue there. Time passes by monitors. */
  async untilReady(): Promise<void> {
    const sql =
      "select 1 from pg_replication_slots where slot_name = 's' and synced and not temporary and invalidation_reason is null";
    const isReady = async () => {
      await this.region.ask(this.primary, 'select pg_log_standby_snapshot()');
      await this.write();
      await this.region.must(0, monitor(this.primary, { ours: 8, upstream: 8 }), monitor(this.standby));
      return (await this.region.ask(this.standby, sql)).length === 1;
    };
    await waitUntil(`${this.standby} has synchronised the slot`, isReady, 90);
  }

  private async promoteOther(...before: readonly Step[]): Promise<void> {
    const [old, next] = [this.primary, this.standby];
    await this.region.must(0, ...before, ...transition('promote', next), vip(next), monitor(next, { exit: 8 }));
    [this.primary, this.standby] = [next, old];
  }

  switchOver(): Promise<void> {
    return this.promoteOther(...transition('demote', this.primary));
  }

  async failOver(): Promise<void> {
    const { primary } = this;
    const ended = [killServer(primary), monitor(primary, { exit: 7 })];
    await this.promoteOther(...ended, ...transition('demote', primary), ...transition('stop', primary));
    await this.region.must(0, ...transition('start', primary), monitor(this.primary, { exit: 8 }));
  }

  /** Waits until the primary holds back what a standby lacks. */
  async untilHeld(): Promise<void> {
    const sql = "select 1 from pg_stat_activity where wait_event = 'WaitForStandbyConfirmation'";
    await waitUntil('the subscriber waits', async () => (await this.region.ask(this.primary, sql)).length > 0, 30);
  }
}

/** The WAL receiver of a node's server. */
function receiverOf(region: Cluster, node: string): number {
  const isReceiver = (pid: string): boolean =>
    parentOf(pid) === region.postmaster(node) && readProc(pid, 'cmdline').includes('walreceiver');
  const pid = readdirSync('/proc').find((name) => /^\d+$/.test(name) && isReceiver(name));
  if (pid === undefined) throw new Error(`${node} has no WAL receiver`);
  return Number(pid);
}

export const cases: readonly ServersCase[] = [
  {
    number: 19,
    kind: 5,
    setup: 'servers',
    title: 'a subscriber continues after a killed primary, and after a switchover back',
    play: async ({ cluster }) => {
      const feed = new Feed(await cluster({ major: 17, nodes: ['n1', 'n2', 'g'], parameters }));
      await feed.begin();
      for (const change of ['kill', 'switchover'] as const) {
        await feed.untilReady();
        if (change === 'kill') await feed.failOver();
        else await feed.switchOver();
        await feed.untilSame(`after the ${change}`);
      }
      return `After each change the subscriber has the rows of the new primary: ${await feed.rows('g')}.`;
    },
  },
  {
    number: 19,
    kind: 5,
    setup: 'servers',
    title: 'a subscriber has no row that a standby lacks, and waits for a lost standby only until that is fenced',
    play: async ({ cluster }) => {
      const feed = new Feed(await cluster({ major: 17, nodes: ['n1', 'n2', 'g'], parameters }));
      const { region } = feed;
      await feed.begin();
      await feed.untilReady();
      await feed.untilSame('at first');
      const receiver = receiverOf(region, 'n2');
      process.kill(receiver, 'SIGSTOP');
      const lost = await feed.write();
      await feed.untilHeld();
      await region.does(killServer('n1'));
      process.kill(receiver, 'SIGKILL'); // with what it has received and not written
      await feed.failOver();
      await feed.untilSame('after a failover that lost a row');
      expect(!(await feed.rows('g')).split(' ').includes(String(lost)), `g has row ${lost}, which the region has lost`);
      await feed.untilReady();
      await region.does(lose('n1'), monitor('n2'));
      const late = await feed.write();
      await feed.untilHeld();
      await region.does(monitor('n2'));
      expect(region.printed('n2').includes('[LOGICAL_WAIT]'), 'the wait is not reported');
      expect(!(await feed.rows('g')).split(' ').includes(String(late)), 'the subscriber did not wait');
      await region.does(leave('n1'), monitor('n2'));
      await feed.untilSame('after the standby was fenced');
      await region.must(0, join_('n1'), ...transition('start', 'n1'));
      await feed.untilReady();
      return `Row ${lost}, lost with its primary, never reached the subscriber; row ${late} did when the lost standby was fenced.`;
    },
  },
];
