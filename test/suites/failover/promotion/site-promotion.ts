// The promotion of a site that is a single server waits for nothing optional.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { findUser } from '../../../../lib/host/identity.ts';
import { createSpawnExec } from '../../../../lib/host/processes/spawn.ts';
import type { PairSpec } from '../../../../sites/config/schema.ts';
import type { Site } from '../../../../sites/config/site.ts';
import { promoteServer } from '../../../../sites/site/promotion.ts';
import { lookAtOwnServer } from '../../../../sites/site/site-facts.ts';
import { pauseSummarizerBeforeStart, tendSummarizer } from '../../../../sites/site/summarizer.ts';
import { expectJob, startPrimary, startStandby, untilReplayed, type World } from '../../../harness/backup/servers.ts';
import { ensureInstallation } from '../../../harness/postgres/installations.ts';
import {
  follow,
  promote,
  readLog,
  readValue,
  sql,
  start,
  stop,
  untilTrue,
} from '../../../harness/postgres/instance.ts';
import type { Instance } from '../../../harness/postgres/instance.ts';
import type { Case } from '../../../harness/suite/case.ts';
import { expect } from '../../../harness/waiting.ts';

async function describeSite({ data, rig }: Instance): Promise<Site> {
  const exec = createSpawnExec(() => ({ PATH: process.env['PATH'] ?? '' }));
  const user = await findUser('postgres', exec);
  if (user === undefined) throw new Error('there is no user postgres');
  const failover = { interval: 30, failures: 5 };
  const spec = { postgres: { data, programs: rig.programs, service: 'postgresql' }, failover } as unknown as PairSpec;
  return { spec, secret: undefined, site: 'second', user, exec, log: () => undefined };
}

async function promoteSite(server: Instance): Promise<void> {
  await promoteServer(await describeSite(server), () => stop(server, 'fast').then(() => start(server)));
  expect((await readValue(server, 'pg_is_in_recovery()')) === 'false', 'the site is not promoted');
}

async function tend(server: Instance): Promise<void> {
  const site = await describeSite(server);
  await tendSummarizer(site, { summarizer: (await lookAtOwnServer(site)).says?.summarizer });
}

async function switchOver(primary: Instance, standby: Instance, promoteStandby: typeof promoteSite): Promise<void> {
  await sql(primary, 'insert into rows select generate_series(1, 5000)');
  await untilReplayed(primary, standby);
  await stop(primary, 'fast');
  await promoteStandby(standby);
  follow(primary, standby);
}

const isFailing = "exists (select from pg_stat_activity where wait_event = 'WalSummarizerError')";

/** The first role changes are those of a release that left the summarizer alone. */
async function inheritStuckSummarizer(plain: World): Promise<void> {
  const world = { ...plain, rig: { ...plain.rig, programs: await ensureInstallation(17) } };
  const first = await startPrimary(world, 'summarize_wal = on');
  const second = await startStandby(world, first);
  await expectJob(world, first, { run: 'backup take' });
  await expectJob(world, first, { run: 'backup take', says: /Z {2}incremental/ });
  const promoteByHand = async (server: Instance) => expect(await promote(server), 'pg_ctl promote has failed');
  for (const [from, to] of [
    [first, second],
    [second, first],
    [first, second],
  ] as const) {
    await switchOver(from, to, promoteByHand);
    await start(from);
  }
  if (Number(await readValue(first, "current_setting('server_version_num')")) <= 170_010)
    await untilTrue(first, isFailing);
  await switchOver(second, first, promoteSite);
  await pauseSummarizerBeforeStart(await describeSite(second));
  await start(second);
  for (const server of [first, second]) {
    await tend(server);
    await untilTrue(server, `not ${isFailing}`);
  }
  await expectJob(world, first, { run: 'backup check' });
  await expectJob(world, first, { run: 'backup take' });
  await expectJob(world, first, { run: 'backup check' });
}

async function promoteWithSilentArchive(world: World): Promise<void> {
  const hang = join(world.root, 'hang');
  const primary = await startPrimary(world, `restore_command = 'test -e ${hang} && sleep 600; exit 1'`);
  const standby = await startStandby(world, primary);
  const readAutoFile = () => readFileSync(join(standby.data, 'postgresql.auto.conf'), 'utf8');
  const before = readAutoFile();
  await sql(primary, 'insert into rows values (1)');
  await untilReplayed(primary, standby);
  writeFileSync(hang, '');
  await stop(primary, 'immediate');
  await promoteSite(standby);
  expect((await readValue(standby, 'select count(*) from rows')) === '1', 'the row is lost');
  expect(readAutoFile() === before, `the settings have changed: ${readAutoFile()}`);
}

async function promoteWithBlockingReader(world: World): Promise<void> {
  const primary = await startPrimary(world, 'max_standby_streaming_delay = -1\nmax_standby_archive_delay = -1');
  const standby = await startStandby(world, primary);
  const reading = sql(standby, 'select count(*), pg_sleep(600) from rows').catch(String);
  await untilTrue(standby, "exists (select from pg_stat_activity where wait_event = 'PgSleep')");
  await sql(primary, 'drop table rows');
  await untilTrue(standby, "select wait_event_type = 'Lock' from pg_stat_activity where backend_type = 'startup'");
  await stop(primary, 'immediate');
  await promoteSite(standby);
  await reading;
  expect(readLog(standby).includes('due to administrator command'), 'the reader has ended by itself');
}

export const sitePromotionCases: readonly Case<World>[] = [
  { level: 'full', name: 'promotion of a site: a summarizer that is stuck already', play: inheritStuckSummarizer },
  { level: 'full', name: 'promotion of a site: an archive that does not answer', play: promoteWithSilentArchive },
  { level: 'full', name: 'promotion of a site: a reader that blocks the replay', play: promoteWithBlockingReader },
];
