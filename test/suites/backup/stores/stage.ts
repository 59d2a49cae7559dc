// A store with a past. The store is built once for each kind, and each test gets a copy at the same path.
import { execFileSync } from 'node:child_process';
import { globSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { addRow, queryRestore } from '../../../harness/backup/points.ts';
import { healthyCib, setCib } from '../../../harness/backup/recorded-node.ts';
import {
  addServer,
  archiveAll,
  expectJob,
  makeFolder,
  readValue,
  startPrimary,
  startServer,
  startStandby,
  take,
  untilArchived,
  untilReplayed,
  type World,
} from '../../../harness/backup/servers.ts';
import { findFile, locateStore } from '../../../harness/backup/stores.ts';
import { promote, sql, start, stop, type Instance } from '../../../harness/postgres/instance.ts';
import { expect } from '../../../harness/waiting.ts';
import type { StoreKind } from './kinds.ts';

export type Stage = World & { readonly kind: StoreKind };

/** With the default of `keepDays`, no backup expires. */
export function useNode(stage: Stage, server: Instance, keepDays = 30): Instance {
  stage.kind.configure(stage, server, keepDays);
  return server;
}

/** Starts a server without an archive. The server has no templates, which would be two thirds of each backup. */
export async function startSmallPrimary(stage: Stage): Promise<Instance> {
  const primary = await startPrimary(
    stage,
    'archive_mode = off\nautovacuum = off\nwal_keep_size = 0\nmin_wal_size = 2MB',
  );
  await sql(primary, 'update pg_database set datistemplate = false');
  for (const name of ['template0', 'template1']) await sql(primary, `drop database ${name}`);
  await sql(primary, 'create table texts as select md5(n::text) from generate_series(1, 5000) n');
  return primary;
}

export async function addStore(stage: Stage, primary: Instance): Promise<void> {
  makeFolder(locateStore(stage));
  stage.kind.create(stage, useNode(stage, primary));
  await stop(primary, 'fast');
  await startServer(
    primary,
    `archive_mode = on\nwal_keep_size = 16MB\narchive_command = '${stage.kind.formatArchiveCommand(stage)}'`,
  );
  await archiveAll(primary);
}

/** Like `failOver`, but the tool's settings move to the standby before it archives. */
export async function handOver(stage: Stage, primary: Instance, standby: Instance): Promise<void> {
  await untilReplayed(primary, standby);
  await untilArchived(primary);
  await stop(primary, 'immediate');
  expect(await promote(useNode(stage, standby)), 'the standby is not promoted');
}

async function buildPast(stage: Stage): Promise<void> {
  const first = await startSmallPrimary(stage);
  await addStore(stage, first);
  for (const days of [11, 8, 4]) {
    await stage.kind.takeOld(stage, first, days);
    await addRow(first);
  }
  await take(stage, first);
  const second = await startStandby(stage, first);
  await sql(first, 'update texts set md5 = upper(md5)');
  await archiveAll(first);
  await sql(first, "select pg_logical_emit_message(true, 'test', repeat('x', 1200000))");
  await handOver(stage, first, second);
  await addRow(second);
  await archiveAll(second);
  await stop(second, 'fast');
  stage.kind.settle?.();
  rmSync(first.data, { recursive: true });
}

const built = new Set<StoreKind>();

/**
 * Returns the primary of a store with four backups, which are 11, 8, 4 and 0 days old. After them a failover has
 * started timeline 2. One record reaches from the last segment of timeline 1 into the first of timeline 2.
 */
export async function openPast(stage: Stage, keepDays?: number): Promise<Instance> {
  const saved = join(stage.rig.root, `${stage.kind.name}.tar`);
  if (built.has(stage.kind)) execFileSync('tar', ['-C', stage.root, '-xf', saved]);
  else {
    await buildPast(stage);
    execFileSync('tar', ['-C', stage.root, '-cf', saved, ...globSync('{store,s1,key}', { cwd: stage.root })]);
    built.add(stage.kind);
  }
  while (stage.servers.length < 2) addServer(stage);
  const [, primary] = stage.servers;
  expect(primary !== undefined, 'the stage has no second server');
  await start(useNode(stage, primary, keepDays));
  return primary;
}

/** Returns the IDs of the backups, the oldest first. */
export const listBackups = (stage: Stage): readonly string[] =>
  globSync('2*', { cwd: join(locateStore(stage), stage.kind.backups) }).sort();

/** `name`: a pattern. pgBackRest adds a checksum to the name of a segment. */
export const findWalFile = (stage: Stage, name: string): string =>
  findFile(`${locateStore(stage)}/{.,archive/**,dc1/wals/**}/${name}{,-*}`);

const contentSql = `select (select string_agg(n::text, ' ' order by n) from rows) || ' ' || md5(string_agg(md5, '' order by md5)) from texts`;

/** Removes all servers, and returns what the primary had. */
export async function loseServers(stage: Stage, primary: Instance): Promise<string> {
  const content = await readValue(primary, contentSql);
  for (const server of stage.servers) {
    await stop(server, 'immediate');
    rmSync(server.data, { recursive: true, force: true });
  }
  return content;
}

/** Restores on a node without data. `from`: the ID of a backup. */
export async function expectContent(stage: Stage, content: string, from?: string): Promise<void> {
  const to = from === undefined ? 'latest' : `latest --from ${from}`;
  const found = (await queryRestore(stage, addServer(stage), { to, queries: [contentSql] })).trim();
  expect(found === content && content !== '', `the restore has "${found}", not "${content}"`);
}

/** Runs the hourly job on the primary of a cluster that has had its daily backup. */
export function runHourlyJob(stage: Stage, primary: Instance): Promise<string> {
  const soon = Math.floor(Date.now() / 1000) + 3600; // so that the hour of the backup cannot pass during the test
  const result = `<nvpair id="backup" name="cfha-backup" value="${soon} ${soon} ok"/>`;
  setCib(stage, healthyCib.replace(/<instance_attributes id="nodes-\d">/, `$&${result}`));
  return expectJob({ ...stage, settings: { ...stage.settings, resource: 'postgresql' } }, primary, {
    run: 'backup run',
  });
}
