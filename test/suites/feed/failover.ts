// A region of PostgreSQL 17, or the global database, loses its primary, and the feed continues with the promoted
// standby.
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer, connect } from 'node:net';
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { mustFeed, runFeed } from '../../harness/feed/command.ts';
import { addressOf, type World } from '../../harness/feed/servers.ts';
import { port, promote, sql, start, stop, untilTrue, type Instance } from '../../harness/postgres/instance.ts';
import type { Case } from '../../harness/suite/case.ts';
import { unless } from './cases.ts';
import { createLogins, startFeed } from './servers.ts';

const run = promisify(execFile);

/** A virtual IP: an address that leads to one server at a time. Existing connections end when it moves. */
function openVirtualIp(
  address: string,
  first: string,
): { readonly move: (target: string) => void; readonly close: () => void } {
  let target = first;
  const open = new Set<{ destroy: () => void }>();
  const server = createServer((client) => {
    const upstream = connect({ host: target, port });
    for (const [one, other] of [
      [client, upstream],
      [upstream, client],
    ] as const) {
      open.add(one);
      one.pipe(other);
      one.on('error', () => other.destroy()).on('close', () => (open.delete(one), other.destroy()));
    }
  }).listen(port, address);
  const drop = (): void => open.forEach((one) => one.destroy());
  return { move: (next) => ((target = next), drop()), close: () => (server.close(), drop()) };
}

type StandbySpec = { readonly source: string; readonly address: string; readonly settings?: string };

/** Makes a standby of the server that listens at `source`. */
async function addStandby(
  world: World,
  primary: Instance,
  { source, address, settings = '' }: StandbySpec,
): Promise<Instance> {
  const folder = join(world.root, 'standby');
  const data = join(folder, 'data');
  await run('install', ['-d', '-o', 'postgres', '-m', '700', folder]);
  await sql(primary, "select pg_create_physical_replication_slot('standby', true)");
  const backup = ['pg_basebackup', '-h', primary.folder, '-U', 'postgres', '-D', data, '-X', 'stream', '-c', 'fast'];
  await run('runuser', ['-u', 'postgres', '--', join(primary.rig.programs, 'pg_basebackup'), ...backup.slice(1)], {
    cwd: '/',
  });
  appendFileSync(
    join(data, 'postgresql.conf'),
    `
unix_socket_directories = '${folder}'
listen_addresses = '${address}'
primary_conninfo = 'host=${source} user=postgres dbname=postgres application_name=standby password=admin-secret'
primary_slot_name = 'standby'
${settings}
`,
  );
  writeFileSync(join(data, 'standby.signal'), '');
  const standby = { name: 'standby', folder, data, rig: primary.rig };
  world.servers.push(standby);
  await start(standby);
  return standby;
}

const synchronisedSlots = 'hot_standby_feedback = on\nsync_replication_slots = on';

async function failOver(world: World): Promise<readonly string[]> {
  const feed = await startFeed(world, 17);
  const [primary] = feed.regions as [Instance, Instance];
  await createLogins(feed);
  const [address, standbyAddress, vip] = [10, 11, 100].map((host) => addressOf(world, host)) as [
    string,
    string,
    string,
  ];
  const virtualIp = openVirtualIp(vip, address);
  try {
    const spec = JSON.parse(readFileSync(feed.file, 'utf8')) as { regions: { host: string }[] };
    writeFileSync(
      feed.file,
      JSON.stringify({ ...spec, regions: [{ ...spec.regions[0], host: vip, nodes: [address, standbyAddress] }] }),
    );
    const standby = await addStandby(world, primary, {
      source: address,
      address: standbyAddress,
      settings: synchronisedSlots,
    });
    await mustFeed(feed, 'init', '--yes');
    await sql(primary, "alter system set synchronized_standby_slots = 'standby'");
    await sql(primary, 'select pg_reload_conf()');
    await untilTrue(
      standby,
      'select count(*) = 1 from pg_replication_slots where synced and not temporary',
      'the slot is synchronised',
    );
    const ready = await runFeed(feed, 'status');
    await sql(primary, "insert into t1 select 10000000100000 + g, 'before' from generate_series(1, 500) g");
    await untilTrue(feed.global, "select count(*) = 500 from t1 where name = 'before'", 'the rows arrive');
    await stop(primary, 'immediate');
    const promoted = await promote(standby);
    virtualIp.move(standbyAddress);
    await sql(standby, "insert into t1 select 10000000200000 + g, 'after' from generate_series(1, 500) g");
    await untilTrue(
      feed.global,
      "select count(*) = 500 from t1 where name = 'after'",
      'rows of the new primary arrive',
    );
    const alone = await runFeed(feed, 'status');
    return [
      ...unless(
        ready.code === 0 && ready.out.includes('failover:  ready'),
        `before the failover: ${ready.code} ${ready.out}`,
      ),
      ...unless(promoted, 'the standby was not promoted'),
      ...unless(alone.code === 3 && alone.out.includes('not ready'), `after the failover: ${alone.code} ${alone.out}`),
    ];
  } finally {
    virtualIp.close();
  }
}

/** The global server has a row that its standby lacks, and must not have confirmed it to the region. */
async function failOverGlobal(world: World): Promise<readonly string[]> {
  const feed = await startFeed(world, 15);
  const { global, regions } = feed;
  const [region] = regions as [Instance, Instance];
  await createLogins(feed);
  const standby = await addStandby(world, global, { source: addressOf(world, 1), address: addressOf(world, 2) });
  await sql(global, "alter system set synchronous_standby_names = 'standby'");
  await sql(global, 'select pg_reload_conf()');
  await mustFeed(feed, 'init', '--yes');
  await sql(standby, "alter system set primary_conninfo = ''");
  await sql(standby, 'select pg_reload_conf()');
  await untilTrue(global, 'select count(*) = 0 from pg_stat_replication', 'the standby is cut off');
  await sql(region, "insert into t3 values (10000000700000, 'late')");
  await untilTrue(
    global,
    "select count(*) > 0 from pg_stat_activity where wait_event = 'SyncRep'",
    'the row waits for the standby',
  );
  await stop(global, 'immediate');
  const promoted = await promote(standby);
  const spec = JSON.parse(readFileSync(feed.file, 'utf8')) as { global: object };
  writeFileSync(feed.file, JSON.stringify({ ...spec, global: { ...spec.global, host: standby.folder } }));
  await untilTrue(standby, "select count(*) = 1 from t3 where name = 'late'", 'the region sends the row again');
  const compared = await mustFeed(feed, 'verify');
  return [
    ...unless(promoted, 'the standby was not promoted'),
    ...unless(compared.includes(' 0 rows differ'), compared),
  ];
}

export const failoverCases: readonly Case<World>[] = [
  {
    level: 'full',
    name: 'PostgreSQL 17: status reports that the standby has the slot, and the feed continues after a failover',
    play: failOver,
  },
  {
    level: 'full',
    name: 'PostgreSQL 15: the global database fails over, and the regions send again what its standby lacks',
    play: failOverGlobal,
  },
];
