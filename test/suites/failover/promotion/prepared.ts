// A prepared transaction survives the promotion of a server that was rewound while that transaction was open.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { endCluster, makeCluster, type Cluster } from '../../../harness/agent/cluster.ts';
import { configure, killServer, monitor, sql, transition, vip } from '../../../harness/agent/scenario.ts';
import type { World } from '../../../harness/backup/servers.ts';
import type { Case } from '../../../harness/suite/case.ts';
import { waitUntil } from '../../../harness/waiting.ts';

async function failOver(region: Cluster, primary: string, standby: string): Promise<void> {
  await region.must(0, killServer(primary), ...transition('demote', primary), ...transition('stop', primary));
  await region.must(0, ...transition('promote', standby), vip(standby));
  await region.must(8, monitor(standby));
}

async function awaitStreaming(region: Cluster, primary: string, standby: string): Promise<void> {
  const hasAll = async (): Promise<boolean> => {
    await region.does(monitor(standby), monitor(primary));
    const query =
      "select from pg_stat_replication where state = 'streaming' and replay_lsn = pg_current_wal_flush_lsn()";
    return (await region.ask(primary, query)).length > 0;
  };
  await waitUntil(`${standby} streams`, hasAll, 180);
  await region.must(8, monitor(primary));
}

async function prepare(region: Cluster, node: string, name: string): Promise<void> {
  await region.must(0, sql(node, `begin; insert into payments values ('${name}'); prepare transaction '${name}'`));
  await region.ask(node, 'checkpoint');
}

async function keepPrepared(world: World, version: 16 | 17 | 18): Promise<void> {
  const region = await makeCluster(world.rig, join(world.root, 'r'), {
    major: version,
    parameters: { rejoin: 'rewind' },
  });
  const settings = 'max_prepared_transactions = 5\nfull_page_writes = on';
  try {
    await region.must(0, configure('n1', settings), configure('n2', settings));
    await region.replicates();
    await region.ask('n1', 'create table payments (name text)');
    await prepare(region, 'n1', 'common');
    await awaitStreaming(region, 'n1', 'n2');
    for (const { pid } of await region.ask<{ pid: number }>('n1', 'select pid from pg_stat_replication'))
      process.kill(pid, 'SIGSTOP');
    await region.ask('n1', "insert into payments values ('diverged')");
    await failOver(region, 'n1', 'n2');
    // The checkpoint's own next ID would still get the right epoch.
    await region.ask('n2', "insert into payments values ('between')");
    await prepare(region, 'n2', 'later');
    await region.must(0, ...transition('start', 'n1'));
    await awaitStreaming(region, 'n2', 'n1');
    await failOver(region, 'n2', 'n1');
    const found = await region.ask('n1', 'select gid from pg_prepared_xacts order by gid');
    assert.deepEqual(found, [{ gid: 'common' }, { gid: 'later' }]);
  } finally {
    await endCluster(region);
  }
}

export const preparedCases: readonly Case<World>[] = ([16, 17, 18] as const).map((version) => ({
  level: version === 17 ? 'release' : 'full',
  labels: ['data-safety'],
  name: `PostgreSQL ${version}: a rewound server keeps the prepared transactions at its promotion`,
  play: (world) => keepPrepared(world, version),
}));
