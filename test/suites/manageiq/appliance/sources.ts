// An appliance as `postgres.source`. The settings are in a directory outside the data, which the nodes of a region
// lack.
import assert from 'node:assert/strict';
import { appendFileSync, mkdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { asPostgres } from '../../../harness/backup/servers.ts';
import { inspect } from '../../../harness/bootstrap/goals.ts';
import { asSuperuser, contextOf, type Server } from '../../../harness/bootstrap/server.ts';
import { addressOf, startServer, type World } from '../../../harness/feed/servers.ts';
import { port, sql, start, stop, type Instance } from '../../../harness/postgres/instance.ts';
import type { Case } from '../../../harness/suite/case.ts';
import { passwords } from '../../../unit/bootstrap/pretend-hosts.ts';
import { addRegion, buildRegion, expectSettings, isOwnerSuperuser, requireTls } from './server.ts';

const overrides = `ssl = on
wal_level = logical
max_connections = 200
wal_sender_timeout = 0
deadlock_timeout = 5s
standard_conforming_strings = off
unix_socket_group = postgres
unix_socket_permissions = 0770
`;

type Appliance = Instance & Readonly<{ included: string; login: object }>;

async function startAppliance(world: World): Promise<Appliance> {
  const server = await startServer(world, 'appliance', { major: 15, host: 1 });
  const included = join(world.root, 'postgresql.conf.d');
  mkdirSync(included);
  writeFileSync(join(included, 'overrides.conf'), overrides);
  await requireTls(server, `wal_level = replica\ninclude_dir = '${included}'`);
  await sql(
    server,
    `set password_encryption = md5; create role cloudforms superuser login password '${passwords.source}';
 create table vms as select generate_series(1, 100) as id; create publication miq for table vms`,
  );
  await sql(server, "select pg_create_logical_replication_slot('region_10_subscription', 'pgoutput')");
  const login = { address: addressOf(world, 1), port, user: 'cloudforms', password: { file: 'unused' } };
  return { ...server, included, login };
}

/** The socket must be open to the user of `cfha serve`. */
async function expectMoved(region: Server): Promise<void> {
  assert.equal(await asSuperuser(region, 'select count(*) from vms'), '100\n');
  assert(await isOwnerSuperuser(region));
  await expectSettings(region, {
    wal_level: 'logical',
    max_connections: '200',
    wal_sender_timeout: '15s',
    unix_socket_permissions: '0777',
  });
}

async function byClone(world: World): Promise<void> {
  const [appliance, region] = [await startAppliance(world), addRegion(world)];
  // The appliance has read its settings. The node must not find them.
  rmSync(appliance.included, { recursive: true });
  await buildRegion(contextOf(region, { source: { clone: appliance.login } }));
  await expectMoved(region);
  await expectSettings(region, { deadlock_timeout: '5s', ssl: 'on' });
}

async function byTar(world: World): Promise<void> {
  const [appliance, region] = [await startAppliance(world), addRegion(world)];
  const tar = join(appliance.folder, 'data.tar');
  await stop(appliance, 'fast');
  asPostgres('tar', '-C', appliance.folder, '-cf', tar, 'data');
  rmSync(appliance.included, { recursive: true });
  assert.match(
    await buildRegion(contextOf(region, { source: { tar } })),
    /configuration includes: .*postgresql.conf.d/,
  );
  await expectMoved(region);
}

async function inPlace(world: World): Promise<void> {
  const [appliance, region] = [await startAppliance(world), addRegion(world)];
  await stop(appliance, 'fast');
  appendFileSync(join(appliance.included, 'overrides.conf'), "shared_preload_libraries = 'repmgr'\n");
  renameSync(appliance.data, region.data);
  const source = { in_place: true };
  assert.match((await inspect({ from: region, to: region }, source)).join('\n'), /SOURCE_LIBRARY_MISSING.*repmgr/);
  await buildRegion(contextOf(region, { source, settings: { shared_preload_libraries: '' } }));
  await stop(region, 'fast');
  rmSync(appliance.included, { recursive: true });
  await start(region, `listen_addresses = ''\nunix_socket_directories = '${region.folder}'`);
  await expectMoved(region);
  await expectSettings(region, { deadlock_timeout: '5s', shared_preload_libraries: '' });
}

async function withRepmgr(world: World): Promise<void> {
  const [appliance, region] = [await startAppliance(world), addRegion(world)];
  // Only the name matters: the node has no package for it.
  await sql(appliance, "create extension tcn; update pg_extension set extname = 'repmgr' where extname = 'tcn'");
  const source = { dump: appliance.login };
  const preflight = async (): Promise<string> => (await inspect({ from: region, to: region }, source)).join('\n');
  assert.match(await preflight(), /SOFTWARE_MISSING.*DROP EXTENSION.*needs no repmgr/);
  await sql(appliance, 'drop extension repmgr');
  assert.doesNotMatch(await preflight(), /_MISSING/);
  await buildRegion(
    contextOf(region, {
      source,
      application: 'manageiq',
      settings: { max_connections: 200, shared_preload_libraries: '' },
    }),
  );
  await expectMoved(region);
}

export const sourceCases: readonly Case<World>[] = [
  { level: 'full', name: 'F12 a clone of an appliance starts with its settings', play: byClone },
  { level: 'full', name: 'F12 a tar of an appliance starts with its limits, and names the lost settings', play: byTar },
  { level: 'full', name: 'F12 an appliance is taken over in place, without the library repmgr', play: inPlace },
  { level: 'full', name: 'S11 the extension repmgr is named, and the dump works after the remedy', play: withRepmgr },
];
