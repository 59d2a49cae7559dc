// The preset `postgres.application: manageiq`, on instances that bootstrap's commands build.
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { RegionContext } from '../../../../bootstrap/context.ts';
import { listApplicationNotes } from '../../../../bootstrap/preflight/findings/databases.ts';
import { manageiqTables } from '../../../../region/file/manageiq.ts';
import { asPostgres, expectJob, makeWorld, startPrimary, startStandby } from '../../../harness/backup/servers.ts';
import { contextOf, drift, look, reach } from '../../../harness/bootstrap/server.ts';
import type { World } from '../../../harness/feed/servers.ts';
import { ensureInstallation } from '../../../harness/postgres/installations.ts';
import { sql, stop, untilTrue } from '../../../harness/postgres/instance.ts';
import { say, type Case } from '../../../harness/suite/case.ts';
import { addRegion, buildRegion, expectSettings, isOwnerSuperuser } from './server.ts';

const preset = { application: 'manageiq' };
const withKey = (superuser: boolean): object => ({ ...preset, roles: [{ name: 'cloudforms', superuser }] });

async function listNotes(context: RegionContext): Promise<string[]> {
  return listApplicationNotes(context, await look(context)).map(({ code }) => code);
}

async function buildNewRegions(world: World): Promise<void> {
  const [empty, restored] = [addRegion(world), addRegion(world)];
  await buildRegion(contextOf(empty, preset));
  assert.equal(await isOwnerSuperuser(empty), false);
  await expectSettings(empty, {
    max_worker_processes: '15',
    max_logical_replication_workers: '10',
    min_wal_size: '1GB',
    max_wal_size: '2GB',
  });
  const file = join(empty.folder, 'vmdb.dump');
  asPostgres(join(empty.bindir, 'pg_dump'), '-h', empty.folder, '-Fc', '-f', file, 'vmdb_production');
  await buildRegion(contextOf(restored, { ...withKey(true), source: { dump_file: file } }));
  assert(await isOwnerSuperuser(restored));
}

async function keepPlainOwner(world: World): Promise<void> {
  const [region, copy] = [addRegion(world), addRegion(world)];
  await buildRegion(contextOf(region, withKey(false)));
  assert.deepEqual(await drift(contextOf(region, preset)), []);
  assert.deepEqual(await listNotes(contextOf(region, preset)), ['MANAGEIQ_OWNER']);
  await reach(contextOf(region, { ...preset, roles: [{ name: 'reporting' }] }));
  assert.equal(await isOwnerSuperuser(region), false);
  for (const superuser of [true, false]) {
    await reach(contextOf(region, withKey(superuser)));
    assert.equal(await isOwnerSuperuser(region), superuser);
  }
  assert.deepEqual(await listNotes(contextOf(region, withKey(false))), []);
  await stop(region, 'fast');
  const tar = join(region.folder, 'main.tar');
  asPostgres('tar', '-C', region.folder, '-cf', tar, 'main');
  await buildRegion(contextOf(copy, { ...preset, source: { tar } }));
  assert.equal(await isOwnerSuperuser(copy), false);
}

async function noteVersion(world: World): Promise<void> {
  const region = { ...addRegion(world), bindir: await ensureInstallation(17, say) };
  assert.deepEqual(await listNotes(contextOf(region, preset)), ['MANAGEIQ_VERSION']);
  assert.deepEqual(await listNotes(contextOf(region)), []);
}

const purgeSql = `create table binary_blob_parts (id int, data text); alter table binary_blob_parts alter data set storage external;
 create table unlisted (like binary_blob_parts including storage);
 insert into binary_blob_parts select n, repeat('x', 100000) from generate_series(1, 30) n; delete from binary_blob_parts where id > 1;
 insert into unlisted select n, repeat('x', case n when 1 then 18000000 else 1 end) from generate_series(1, 30) n; delete from unlisted where id = 1;
 create table event_streams as select generate_series(1, 30000) as id; delete from event_streams where id % 4 = 0`;

async function vacuumPurgedTables({ rig, servers }: World): Promise<void> {
  const settings = { standbys: 1, maintenance: { tables: manageiqTables, max_commit_ms: 5000 } };
  const world = { ...makeWorld(rig, 0), servers, settings };
  const primary = await startPrimary(
    world,
    'archive_mode = off\nautovacuum = off\nautovacuum_vacuum_scale_factor = 0.05',
  );
  await sql(primary, purgeSql);
  await untilTrue(primary, "pg_stat_get_dead_tuples('event_streams'::regclass) > 0");
  await startStandby(world, primary);
  const says = /event_streams.*25 % of its rows.*binary_blob_parts.*97 % of its TOAST.*unlisted.*100 % of its TOAST/s;
  await expectJob(world, primary, { run: 'maintain-tables --plan', says });
  await expectJob(world, primary, { run: 'maintain-tables' });
  await untilTrue(
    primary,
    "select sum(n_dead_tup) = 0 from pg_stat_all_tables where relid >= 16384 and schemaname in ('public', 'pg_toast')",
  );
  await expectJob(world, primary, { run: 'maintain-tables --plan', says: /^No table and no index is bloated/ });
}

async function readLimits(): Promise<void> {
  const page = await readFile(join(import.meta.dirname, '../../../../docs/build/manageiq.md'), 'utf8');
  assert.match(page, /worker\s+exits/);
  assert.doesNotMatch(page, /workers\s+reconnect/);
}

export const presetCases: readonly Case<World>[] = [
  {
    level: 'full',
    name: 'F1 S8 the preset gives a new region the appliance’s sizes, and no superuser',
    play: buildNewRegions,
  },
  { level: 'full', name: 'F1 the preset makes an existing owner a superuser only by the key', play: keepPlainOwner },
  { level: 'full', name: 'S7 the preset notes that ManageIQ does not accept PostgreSQL 17', play: noteVersion },
  { level: 'full', name: 'S9 the manual says that a worker exits at a database error', play: readLimits },
  {
    level: 'full',
    name: 'S6 S10 the preset’s purged tables are vacuumed, also if only their TOAST is bloated',
    play: vacuumPurgedTables,
  },
];
