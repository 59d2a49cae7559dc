// An appliance as a region of the feed.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { editFeedFile, expectExit, mustFeed, runFeed } from '../../../harness/feed/command.ts';
import { passwords, type World } from '../../../harness/feed/servers.ts';
import { createSelfSigned } from '../../../harness/postgres/certificate.ts';
import { readValue, sql, start, stop } from '../../../harness/postgres/instance.ts';
import type { Case } from '../../../harness/suite/case.ts';
import { deploy, describeRegion, runAsOwner, type Deployment } from '../application/deployment.ts';
import { subscribe } from '../application/replication.ts';
import { untilEqual } from '../application/rows.ts';
import { requireTls } from './server.ts';

function initWith(feed: Deployment, keys: object): ReturnType<typeof runFeed> {
  editFeedFile(feed, { regions: [{ ...describeRegion(feed.region), ...keys }] });
  return runFeed(feed, 'init', '--yes');
}

async function expectFlow(feed: Deployment, conninfo: RegExp): Promise<void> {
  assert.match(await readValue(feed.global, 'select subconninfo from pg_subscription'), conninfo);
  await runAsOwner(feed.region, "insert into vms (name) values ('later')");
  await untilEqual(feed, 'vms');
}

async function useMd5({ region }: Deployment, role: keyof typeof passwords): Promise<void> {
  await sql(region, `set password_encryption = md5; alter role ${role} password '${passwords[role]}'`);
}

async function takeOver(world: World): Promise<void> {
  const feed = await deploy(world);
  await expectExit(initWith(feed, { sslmode: 'require' }), 2, 'does not support SSL');
  const [ca, otherCa] = [await requireTls(feed.region), join(world.root, 'other.crt')];
  writeFileSync(otherCa, createSelfSigned().cert);
  await useMd5(feed, 'cloudforms');
  await subscribe(feed.global, feed.region);
  await expectExit(initWith(feed, {}), 2, 'password_auth');
  await expectExit(initWith(feed, { sslmode: 'disable' }), 2, 'no encryption');
  await expectExit(initWith(feed, { ca, sslmode: undefined }), 2, 'set sslmode: verify-ca');
  await expectExit(initWith(feed, { sslmode: 'verify-ca' }), 2, 'unless ca is set');
  await expectExit(initWith(feed, { ca, sslmode: 'require' }), 2, 'because ca is set');
  await expectExit(initWith(feed, { ca: otherCa, sslmode: 'verify-ca' }), 2, 'self-signed');
  await expectExit(initWith(feed, { password_auth: 'md5' }), 0, 'does not verify the certificate');
  await expectExit(initWith(feed, { password_auth: 'md5', ca, sslmode: 'verify-ca' }), 0, 'region 10');
  await expectFlow(feed, /sslmode='?verify-ca/);
  await mustFeed(feed, 'verify');
}

async function subscribeAnew(world: World): Promise<void> {
  const feed = await deploy(world, { major: 17 });
  const keys = { ca: await requireTls(feed.region), sslmode: 'verify-ca' };
  await expectExit(initWith(feed, keys), 0, 'region 10');
  await expectFlow(feed, /verify-ca.*!md5/);
  await useMd5(feed, 'cfha_feed');
  await expectExit(initWith(feed, { ...keys, password_auth: 'md5' }), 0, 'add require_auth');
  await expectFlow(feed, /!password(?!,)/);
}

async function refuseWithoutWorker(world: World): Promise<void> {
  const feed = await deploy(world);
  for (const [workers, processes] of [
    [1, 8],
    [4, 2],
  ] as const) {
    await stop(feed.global, 'fast');
    await start(feed.global, `max_logical_replication_workers = ${workers}\nmax_worker_processes = ${processes}`);
    await expectExit(runFeed(feed, 'init', '--yes'), 2, 'SETTING_TOO_LOW');
  }
  assert.equal(await readValue(feed.region, 'select count(*) from pg_replication_slots'), '0');
}

export const connectionCases: readonly Case<World>[] = [
  {
    level: 'release',
    name: 'F3 the feed of an appliance is taken over: only TLS, self-signed, md5 by consent',
    play: takeOver,
  },
  {
    level: 'full',
    name: 'F3 a new subscription verifies the appliance, and permits md5 only by consent',
    play: subscribeAnew,
  },
  { level: 'full', name: 'S8 a region is refused if no worker is left for its copy', play: refuseWithoutWorker },
];
