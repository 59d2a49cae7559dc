// Major upgrades by the steps of `cfha upgrade-postgres`, without Pacemaker, and moves by a dump.
import { spawn } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describeLogicalReplicationLosses, markFeedsIncomplete } from '../../../../operate/update/feeds/positions.ts';
import { locateNextData } from '../../../../operate/update/replacement.ts';
import { upgradeData } from '../../../../operate/update/upgrade-data.ts';
import { ourAgent } from '../../../harness/agent/programs.ts';
import { editFeedFile, mustFeed } from '../../../harness/feed/command.ts';
import { addressOf, createRole, startServer, type World } from '../../../harness/feed/servers.ts';
import { ensureInstallation } from '../../../harness/postgres/installations.ts';
import {
  must,
  port,
  promote,
  readValue,
  spare,
  sql,
  start,
  stop,
  untilTrue,
} from '../../../harness/postgres/instance.ts';
import { planLocalUpgrade } from '../../../harness/postgres/local-upgrade.ts';
import { say, type Case } from '../../../harness/suite/case.ts';
import { expect } from '../../../harness/waiting.ts';
import { deploy, describeRegion, type Database, type Deployment } from '../application/deployment.ts';
import { whileWriting } from '../application/rows.ts';
import { expectFailure, expectWhole, obey } from './obedient.ts';

const filter = 'id % 2 = 0';

async function startFeed(world: World): Promise<Deployment> {
  const feed = await deploy(world, { keys: { row_filters: { vms: filter } } });
  await mustFeed(feed, 'init', '--yes');
  return feed;
}

/**
 * Upgrades a copy of the stopped server, as `cfha update` does with the standby, and starts the result as the agent
 * does.
 */
async function upgrade(world: World, old: Database): Promise<Database> {
  const rig = { ...old.rig, programs: await ensureInstallation(17, say) };
  await stop(old, 'fast');
  const { region, procedure } = planLocalUpgrade({ ...old, data: spare(old) }, { ...old, rig });
  const upgraded = { ...old, rig, data: locateNextData(procedure) };
  world.servers.push(upgraded);
  await upgradeData(region, procedure);
  writeFileSync(join(upgraded.data, 'standby.signal'), '');
  await start(upgraded);
  expect(await promote(upgraded), 'the upgraded server is not promoted');
  return upgraded;
}

async function upgradeGlobal(world: World): Promise<void> {
  const feed = await startFeed(world);
  const { region, procedure } = planLocalUpgrade(feed.global, feed.global);
  const losses = await describeLogicalReplicationLosses(region, procedure);
  expect(losses.length === 0, losses.join());
  await sql(feed.region, "select pg_copy_logical_replication_slot('region_10_subscription', 'earlier')");
  const before = await readValue(feed.global, 'select xmin from authentications');
  const global = await whileWriting(feed.regions, async () => {
    await untilTrue(feed.global, 'select count(*) > 3 from authentications');
    // A slot may be behind what the global database has applied. Only the position of the origin then prevents
    // duplicate keys.
    await stop(feed.global, 'fast');
    await untilTrue(feed.region, 'select not bool_or(active) from pg_replication_slots');
    await sql(feed.region, "select pg_drop_replication_slot('region_10_subscription')");
    await sql(feed.region, "select pg_copy_logical_replication_slot('earlier', 'region_10_subscription')");
    return upgrade(world, feed.global);
  });
  await expectWhole({ ...feed, global }, filter);
  expect(
    (await readValue(global, "select xmin from authentications where userid = 'admin'")) === before,
    'a row was copied again',
  );
  await stop(global, 'fast');
  await start(feed.global);
  await markFeedsIncomplete(region, procedure.primary, procedure.from);
  await obey(feed, /^incomplete/);
  await expectWhole(feed, filter);
}

async function upgradeRegion(world: World): Promise<void> {
  const feed = await startFeed(world);
  const region = await upgrade(world, feed.region);
  await sql(region, "update vms set name = 'before the new slot'");
  const words = ['feed', 'repair', feed.file, '--watch', '1', '--yes'];
  const service = spawn(ourAgent().replace(/cfpgsql$/, 'cfha'), words, { stdio: ['ignore', 'ignore', 'inherit'] });
  await expectWhole({ ...feed, region, regions: [region] }, filter).finally(() => service.kill());
}

/** Returns a new server with a dump of the database. */
async function move(world: World, old: Database): Promise<Database> {
  const host = old.number + 1;
  const server = await startServer(world, `moved${old.number}`, { major: 15, host });
  const dump = join(old.folder, 'dump');
  await createRole(server, 'cloudforms', 'login superuser');
  await createRole(server, 'cfha_feed', 'login replication');
  await must(old.rig, ['pg_dump', '-h', old.folder, '-Fc', '-f', dump]);
  await must(old.rig, ['pg_restore', '-h', server.folder, '-d', 'postgres', dump]);
  return { ...server, number: old.number, address: addressOf(world, host) };
}

async function moveGlobal(world: World): Promise<void> {
  const before = await startFeed(world);
  const feed = { ...before, global: await move(world, before.global) };
  editFeedFile(feed, { global: { host: feed.global.folder, port, database: 'postgres', user: 'postgres' } });
  await sql(feed.region, "update vms set name = 'after the dump'");
  await expectFailure(feed, 'repair --yes', /another server reads the slot/);
  await stop(before.global, 'fast');
  for (const command of ['resume', 'init', 'add-table vms'])
    await expectFailure(feed, `${command} --yes`, /^2 .*has no tables.*cfha feed repair/);
  await obey(feed, /^lost: the subscription has no tables/);
  await expectWhole(feed, filter);
}

async function moveRegion(world: World): Promise<void> {
  const before = await startFeed(world);
  const region = await move(world, before.region);
  const feed = { ...before, region, regions: [region] };
  await stop(before.region, 'fast');
  editFeedFile(feed, { regions: [describeRegion(region)] });
  await sql(region, "update vms set name = 'after the move'");
  await expectFailure(feed, 'repair --yes', /add --moved/);
  await obey(feed, /^lost/);
  await expectWhole(feed, filter);
}

export const upgradeCases: readonly Case<World>[] = [
  {
    level: 'full',
    name: 'F2 the feed continues after a major upgrade of the global database under writes',
    play: upgradeGlobal,
  },
  { level: 'full', name: 'F2 the repair service continues the feed of an upgraded region', play: upgradeRegion },
  { level: 'release', name: 'F2 a dump of the global database is not resumed, but repaired', play: moveGlobal },
  { level: 'full', name: 'F2 the feed follows a region that a dump has moved to another address', play: moveRegion },
];
