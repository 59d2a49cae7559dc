// Consumers of changes miss nothing in planned work. After a failover they continue, or the status names them.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { ensureInstallation, type MajorVersion } from '../../harness/postgres/installations.ts';
import { installVersion } from '../../harness/postgres/node-installation.ts';
import { startConsumers, type Consumers } from '../../harness/region/consumers.ts';
import { sqlOn } from '../../harness/region/several.ts';
import { expectBootstrap, untilHealthy, withRegionFile, type Stage } from '../../harness/region/stage.ts';
import { vipAddress } from '../../harness/testbed/layout.ts';
import type { RegionCase } from '../../harness/suite/on-testbed.ts';
import { waitUntil } from '../../harness/waiting.ts';

type Scene = Readonly<{ stage: Stage; consumers: Consumers }>;

const fileName = 'consumers.yaml';

async function buildRegion(bare: Stage, major: MajorVersion): Promise<Consumers> {
  if (major !== 15) await installVersion(bare, major);
  const { file, secret } = bare.region.passwords.cloudforms;
  const keys = `  version: ${major}
  settings: { wal_level: logical, wal_keep_size: 16MB }
  roles: [{ name: cdc, replication: true, password: { file: ${file} } }]
  access: [{ database: [vmdb_production, replication], role: cdc, address: 10.77.0.0/24 }]
  clients:`;
  await expectBootstrap(withRegionFile(bare, fileName, bare.region.text.replace('  clients:', keys)), 0);
  await sqlOn(bare, await findPrimary(bare), 'grant create on schema public to cdc');
  const login = `host=${vipAddress} user=cdc password=${secret} dbname=vmdb_production`;
  return startConsumers({ testbed: bare.testbed, programs: await ensureInstallation(major), login });
}

const findPrimary = async (stage: Stage): Promise<string> => (await untilHealthy(stage, 240)).promoted[0] ?? '';

async function runCfha(stage: Stage, node: string, words: string): Promise<Readonly<{ code: unknown; text: string }>> {
  const { code, stdout, stderr } = await stage.on(node, ['cfha', ...words.split(' ')], { timeoutMs: 300_000 });
  return { code, text: stdout + stderr };
}

async function expectCfha(stage: Stage, node: string, words: string, code = 0): Promise<string> {
  const result = await runCfha(stage, node, words);
  stage.say(`$ cfha ${words}\n${result.text}`);
  assert.equal(result.code, code, result.text);
  return result.text;
}

const untilPrinted = (stage: Stage, node: string, words: string, pattern: RegExp): Promise<boolean> =>
  waitUntil(
    `cfha ${words} prints ${pattern.source}`,
    async () => pattern.test((await runCfha(stage, node, words)).text),
    120,
  );

const untilAnswer = (stage: Stage, node: string, sql: string, answer: string): Promise<boolean> =>
  waitUntil(`${node}: ${sql}`, async () => (await sqlOn(stage, node, sql)) === answer, 120);

async function expectNothingMissed({ consumers }: Scene): Promise<void> {
  assert.deepEqual(await consumers.listMissedRows(), []);
  assert.deepEqual(await consumers.listRowsMissedByAbsent(), []);
  await consumers.expectWholeWal();
}

/** Without a slot, the standby removes the WAL that `absent` needs. */
async function passSegments(stage: Stage, primary: string): Promise<void> {
  const segment = 'insert into consumed default values; select pg_switch_wal(); checkpoint;';
  await sqlOn(stage, primary, segment.repeat(5));
  await sqlOn(stage, stage.otherThan(primary), 'select pg_sleep(1); checkpoint');
}

async function switchOver(scene: Scene): Promise<void> {
  const { stage } = scene;
  const primary = await findPrimary(stage);
  await passSegments(stage, primary);
  await untilPrinted(stage, primary, 'switchover --plan', /slots absent, prompt, streamer move/);
  assert.match(
    await expectCfha(stage, primary, 'switchover --yes'),
    /has the replication slots absent, prompt, streamer/,
  );
  await expectNothingMissed(scene);
  const leftovers = "select count(*) from pg_replication_slots s where to_jsonb(s)->>'synced' is distinct from 'true'";
  await untilAnswer(stage, primary, leftovers, '0');
}

async function restartAndStop(scene: Scene): Promise<void> {
  const { stage } = scene;
  const primary = await findPrimary(stage);
  for (const word of ['restart', 'standby', 'unstandby']) {
    await expectCfha(stage, stage.otherThan(primary), `${word} ${primary} --yes`);
    await expectNothingMissed(scene);
  }
}

async function update(scene: Scene): Promise<void> {
  const { stage } = scene;
  const argv = [stage.cfha, 'update', join(stage.region.folder, fileName), '--reboot', '--switch-back', '--yes'];
  stage.say(await stage.must('admin', argv, { timeoutMs: 1_200_000 }));
  await expectNothingMissed(scene);
}

/** Only the agent finds this obstacle, because --force turns the command's checks off. */
async function cancelSwitchover(scene: Scene): Promise<void> {
  const { stage } = scene;
  const primary = await findPrimary(stage);
  const standby = stage.otherThan(primary);
  await sqlOn(stage, standby, 'alter system set max_replication_slots = 2');
  const text = await expectCfha(stage, primary, 'switchover --force --yes --json', 1);
  assert.match(text, new RegExp(`cancelled: ${primary} is the primary as before`));
  await expectNothingMissed(scene);
  await stage.must(standby, ['sed', '-i', '/max_replication_slots/d', `${stage.paths.data}/postgresql.auto.conf`]);
  await expectCfha(stage, primary, 'cleanup --yes');
  await findPrimary(stage);
  await expectCfha(stage, primary, `restart ${standby} --yes`);
}

/** Returns the new primary. */
async function pullPlug(stage: Stage, primary: string): Promise<string> {
  const standby = stage.otherThan(primary);
  await stage.testbed.power('off', primary);
  await untilPrinted(stage, standby, 'status', /^Writable: +yes/m);
  return standby;
}

async function reportFailover({ stage, consumers }: Scene): Promise<void> {
  const primary = await pullPlug(stage, await findPrimary(stage));
  await consumers.listMissedRows();
  await consumers.expectWholeWal();
  await untilPrinted(stage, primary, 'status --json', /lost the replication slots absent, prompt, so/);
  await findPrimary(stage);
  await expectCfha(stage, primary, 'confirm-loss --yes');
  assert.doesNotMatch((await runCfha(stage, primary, 'status --json')).text, /lost the replication slots/);
}

/** A standby keeps its copy of a slot only once the consumer has passed the standby's own position. */
async function surviveFailover({ stage, consumers }: Scene): Promise<void> {
  const primary = await findPrimary(stage);
  const ready = "select count(*) from pg_replication_slots where slot_name = 'prompt' and synced and not temporary";
  await untilAnswer(stage, stage.otherThan(primary), ready, '1');
  const successor = await pullPlug(stage, primary);
  assert.deepEqual(await consumers.listMissedRows(), []);
  await consumers.expectWholeWal();
  assert.doesNotMatch(
    (await runCfha(stage, successor, 'status --json')).text,
    /lost the replication slots [a-z, ]*prompt/,
  );
}

async function play(stage: Stage, major: MajorVersion): Promise<void> {
  using consumers = await buildRegion(stage, major);
  const scene = { stage, consumers };
  if (major >= 17)
    await untilAnswer(
      stage,
      await findPrimary(stage),
      "select failover from pg_replication_slots where slot_name = 'absent'",
      't',
    );
  await switchOver(scene);
  await switchOver(scene);
  await restartAndStop(scene);
  if (major === 15) await cancelSwitchover(scene);
  if (major === 15) await update(scene);
  await (major < 17 ? reportFailover(scene) : surviveFailover(scene));
}

export const consumerCases: readonly RegionCase[] = ([13, 15, 17, 18] as const).map((major) => ({
  name: `consumers of PostgreSQL ${major} miss nothing in planned work`,
  from: 'bare',
  mode: 'sync',
  level: 'full',
  labels: ['data-safety'],
  ends: 'otherwise',
  play: (stage) => play(stage, major),
}));
