// The major upgrade of the production database: by the steps of cfha upgrade-postgres, and as `postgres.source.upgrade`.
import { execFileSync } from 'node:child_process';
import { appendFileSync, existsSync, readdirSync, readFileSync, readlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { goBackCommand } from '../../../bootstrap/source/shutdown/bar.ts';
import type { Hosts } from '../../../lib/host/hosts.ts';
import { expectMovableConfiguration } from '../../../operate/update/configuration.ts';
import { describeReplay } from '../../../operate/update/region.ts';
import { listAcceptSteps, runSwapSteps } from '../../../operate/update/replacement.ts';
import { awaitBackups, awaitReplay, expectUpgradable } from '../../../operate/update/stopping/upgrade-checks.ts';
import { runUpgradeFilesStep, upgradeData, upgradeTrialCopy } from '../../../operate/update/upgrade-data.ts';
import {
  asPostgres,
  makeFolder,
  readValue,
  startPrimary,
  startServer,
  startStandby,
  untilTrue,
} from '../../harness/backup/servers.ts';
import { must, sql, startWith, stop, type Instance } from '../../harness/postgres/instance.ts';
import type { Demands } from '../../harness/production/combination.ts';
import { expectContent, readContent, unloggedRows } from '../../harness/production/content.ts';
import { addLateTablespace, runScript, startProduction, type Production } from '../../harness/production/database.ts';
import { expectOnlyChanges } from '../../harness/production/guard.ts';
import { expectNotes, makeMove } from '../../harness/production/source-move.ts';
import type { ProductionCase, Stage } from '../../harness/production/stage.ts';
import { expect, waitUntil } from '../../harness/waiting.ts';
import { findNextStage, findStage, planNodeUpgrade } from './upgrade-node.ts';

const upgradable = { without: ['prepared transactions'], archives: false } as const;

/** pg_upgrade keeps the positions of subscriptions from version 17 on. PostgreSQL 15 has changed the schema public. */
const listChangedKeys = ({ major }: Stage): readonly RegExp[] => [
  ...(major < 17 ? [/^origin of subscription /] : []),
  ...(major < 15 ? [/^schema public /] : []),
];

const listTablespaces = ({ data }: Instance): readonly string[] =>
  readdirSync(join(data, 'pg_tblspc')).map((oid) => readlinkSync(join(data, 'pg_tblspc', oid)));

async function expectFailure(work: Promise<unknown>, says: RegExp): Promise<void> {
  const message = await work.then(() => 'no failure', String);
  expect(says.test(message), `${message}\ndoes not match ${says.source}`);
}

/** Each tablespace has the files of one version, and nothing else. */
function expectOnlyVersion(locations: readonly string[], major: number): void {
  for (const location of locations) {
    const names = readdirSync(location).join();
    expect(new RegExp(`^PG_${major}_\\d+$`).test(names), `${location} has ${names}`);
  }
}

async function upgradeNode(stage: Stage, demands: Demands = {}): Promise<void> {
  const server = await startProduction(stage, { ...upgradable, ...demands });
  const outer = join(server.folder, 'site.conf');
  writeFileSync(outer, "work_mem = '7MB'\n");
  appendFileSync(join(server.data, 'postgresql.conf'), `include '${outer}'\n`);
  await addLateTablespace(server);
  const { region, procedure, upgraded } = await planNodeUpgrade(stage, server);
  const [content, locations] = [await readContent(server), listTablespaces(server)];
  await expectOnlyChanges(stage, [], async () => {
    await runSwapSteps(region, procedure, () => 'check');
    await expectMovableConfiguration(region, procedure);
    await upgradeTrialCopy(region, procedure);
  });
  await stop(server, 'fast');
  const own = [server.data, `${server.data}.cfha-next`, server.volumes];
  // The second run is that of a cfha which was killed before it recorded the step.
  for (let run = 0; run < 2; run++) await expectOnlyChanges(stage, own, () => upgradeData(region, procedure));
  await runSwapSteps(region, procedure, () => 'replace');
  await expectStartAsStandby(upgraded);
  await expectContent(upgraded, content, [...listChangedKeys(stage), unloggedRows]);
  for (const { run } of listAcceptSteps(region, procedure)) await run();
  await expectContent(upgraded, content, [...listChangedKeys(stage), unloggedRows]);
  expect((await readValue(upgraded, "current_setting('work_mem')")) === '7MB', 'the included file is not read');
  expectOnlyVersion(locations, (await findNextStage(stage)).major);
  if (server.combination.wal === 'link')
    expect(readlinkSync(join(upgraded.data, 'pg_wal')).startsWith(server.volumes), 'the WAL has left its volume');
}

/** The agent starts every server as a hot standby first, which needs limits that are not below those in pg_control. */
async function expectStartAsStandby(server: Instance): Promise<void> {
  asPostgres('touch', join(server.data, 'standby.signal'));
  await startServer(server);
  await must(server.rig, ['pg_ctl', '-D', server.data, '-w', '-t', '600', 'promote']);
}

const small = { ...upgradable, without: ['prepared transactions', 'encodings', 'template databases'] } as const;

/** Moves the configuration as Debian has it. */
async function moveConfigurationOut(server: Production): Promise<string> {
  const folder = join(server.folder, 'etc');
  await stop(server, 'fast');
  makeFolder(folder);
  for (const name of ['postgresql.conf', 'pg_hba.conf', 'pg_ident.conf', 'conf.d'])
    asPostgres('mv', join(server.data, name), folder);
  const config = join(folder, 'postgresql.conf');
  appendFileSync(config, `hba_file = '${folder}/pg_hba.conf'\ndata_directory = '${server.data}'\n`);
  await startWith(server, config);
  return config;
}

async function refuseEarly(stage: Stage): Promise<void> {
  const server = await startProduction(stage, { ...small, with: ['tablespaces'] });
  const config = await moveConfigurationOut(server);
  const { region, procedure } = await planNodeUpgrade(stage, server, { config });
  const [location = ''] = listTablespaces(server);
  const tryWith = (settings: string[]) => upgradeTrialCopy(region, { ...procedure, settings });
  await expectFailure(expectMovableConfiguration(region, procedure), /postgresql\.conf:\d+ has data_directory = /);
  makeFolder(`${location}/PG_${(await findNextStage(stage)).major}_1`);
  await expectFailure(runUpgradeFilesStep(region, procedure, 'expectVacantTablespaces'), /_1 exists, where pg_upgrade/);
  execFileSync('find', [location, '-maxdepth', '1', '-name', 'PG_*_1', '-delete']);
  execFileSync('mount', ['-o', 'remount,size=14m', location]);
  await expectFailure(tryWith([]), /needs \d+ MB .* of .*volumes\/fast, but only \d MB are free/);
  execFileSync('mount', ['-o', 'remount,size=1g', location]);
  await expectOnlyChanges(stage, [], () => expectFailure(tryWith(['no_such=1']), /parameter "no_such"/));
  // The new version has removed this setting.
  const text = readFileSync(config, 'utf8');
  appendFileSync(config, stage.major < 15 ? "stats_temp_directory = 'pg_stat_tmp'\n" : 'old_snapshot_threshold = -1\n');
  await expectOnlyChanges(stage, [], () => expectFailure(tryWith([]), /unrecognized configuration parameter/));
  writeFileSync(config, text);
  await expectOnlyChanges(stage, [], () => tryWith(['max_locks_per_transaction=999', "search_path=it's, public"]));
}

/** The former primary returns to its data, and the upgraded node keeps its result as abandoned data. */
async function rollBack(stage: Stage): Promise<void> {
  const [primary, standby] = [await startProduction(stage, small), await startProduction(stage, small)];
  await addLateTablespace(primary);
  await addLateTablespace(standby);
  const [content, locations] = [await readContent(primary), listTablespaces(standby)];
  const [kept, upgraded] = [await planNodeUpgrade(stage, primary), await planNodeUpgrade(stage, standby)];
  for (const server of [primary, standby]) await stop(server, 'fast');
  await upgradeData(upgraded.region, upgraded.procedure);
  await runUpgradeFilesStep(upgraded.region, upgraded.procedure, 'discard');
  expectOnlyVersion(locations, stage.major);
  await upgradeData(upgraded.region, upgraded.procedure);
  for (const { region, procedure } of [kept, upgraded]) await runSwapSteps(region, procedure, () => 'replace');
  await runSwapSteps(kept.region, kept.procedure, () => 'returnFormer');
  await runSwapSteps(upgraded.region, upgraded.procedure, () => 'empty');
  await expectContent(await startServer(primary), content);
  for (const location of locations)
    expect(!readdirSync(location).some((name) => name.startsWith('PG_')), `${location} is not ready for a clone`);
  const abandoned = { ...upgraded.upgraded, data: `${upgraded.upgraded.data}.cfha-abandoned-now` };
  stage.servers.push(abandoned);
  expect((await runScript(await startServer(abandoned), 'SELECT count(*) FROM sales.returns')) === '1000', 'rows');
}

async function upgradeSource(stage: Stage): Promise<void> {
  const from = await startProduction(stage, upgradable);
  await addLateTablespace(from);
  const config = await moveConfigurationOut(from);
  const content = await readContent(from);
  const move = makeMove(await findNextStage(stage), { upgrade: { data: from.data, programs: stage.rig.programs } });
  await stop(from, 'fast');
  await move.endBefore(/^upgrade the copy/);
  await move.endBefore(/^rename/);
  const own = [move.region.folder, from.volumes, from.data];
  const notes = await expectOnlyChanges(stage, own, () => move.run());
  await move.expectRegion(content, listChangedKeys(stage));
  const { features, wal } = from.combination;
  expectNotes(notes, [
    ...(wal === 'link' ? [/place for the WAL/] : []),
    ...(features.includes('subscriptions') && stage.major < 17 ? [/positions of these subscriptions/] : []),
  ]);
  // The source starts only once it is released. Its changes then do not reach the region.
  await expectFailure(startWith(from, config), /could not start server/);
  execFileSync('sh', ['-c', goBackCommand], { cwd: from.data });
  await startWith(from, config);
  await expectContent(from, content);
  await runScript(from, 'DELETE FROM sales.returns; CHECKPOINT');
  await stop(move.region, 'fast');
  await move.expectRegion(content, listChangedKeys(stage));
}

async function checkRunningSource(stage: Stage): Promise<void> {
  const from = await startProduction(stage, { ...small, without: [...small.without, 'closed database'] });
  const next = await findNextStage(stage);
  const upgrade = { data: from.data, programs: stage.rig.programs };
  const preflight = (settings = {}) => makeMove(next, { upgrade: { ...upgrade, settings } }).preflight();
  const move = makeMove(next, { upgrade });
  expectNotes(await expectOnlyChanges(stage, [], move.preflight), [/not "shut down"\. pg_upgrade --check accepts/]);
  expectNotes(await preflight({ no_such: 1 }), [/parameter "no_such"/]);
  await runScript(from, 'CREATE TABLE sales.hooks (handler regproc)');
  expectNotes(await move.preflight(), [/pg_upgrade has failed.*sales\.hooks\.handler/]);
  await stop(from, 'fast');
  await expectFailure(move.run(), /sales\.hooks\.handler/);
  expect(!existsSync(`${move.region.data}.cfha-new/cfha-source`), 'the data were copied before the check');
}

async function upgradeManyRelations(stage: Stage): Promise<void> {
  const configuration = 'max_locks_per_transaction = 64\nmax_connections = 50';
  const server = await startProduction(stage, { ...small, with: ['many relations'], configuration });
  const { region, procedure, upgraded } = await planNodeUpgrade(stage, server);
  const content = await readContent(server);
  await stop(server, 'fast');
  await upgradeData(region, procedure);
  await runSwapSteps(region, procedure, () => 'replace');
  await expectContent(await startServer(upgraded), content, listChangedKeys(stage));
}

async function followReplay(stage: Stage): Promise<void> {
  const primary = await startPrimary(stage);
  const standby = await startStandby(stage, primary);
  const { region } = await planNodeUpgrade(stage, standby);
  for (let round = 0; round < 2; round++) {
    await sql(primary, 'select pg_switch_wal(); insert into rows values (1)');
    const says = `db1 replays the WAL segment ${await readValue(primary, 'pg_walfile_name(pg_current_wal_lsn())')}`;
    await waitUntil(says, async () => (await describeReplay(region, 'db1', standby.data)) === says, 300);
  }
  expect((await describeReplay(region, 'db1', primary.data)) === false, 'a primary replays WAL');
}

/** The servers are db1 and db2, although both are on this host. */
async function checkBeforeStop(stage: Stage): Promise<void> {
  const primary = await startPrimary(stage, 'max_prepared_transactions = 2');
  const standby = await startStandby(stage, primary);
  const { region: local, procedure: own } = await planNodeUpgrade(stage, primary);
  const procedure = { ...own, successor: 'db2' };
  const run: Hosts['run'] = (node, { argv: [program, ...words], ...command }) =>
    program === 'systemctl'
      ? Promise.resolve({ code: 0, stdout: 'inactive', stderr: '' })
      : local.hosts.run(node, {
          ...command,
          argv: [program, ...words.map((word) => (node === 'db2' && word === primary.data ? standby.data : word))],
        });
  const reports: string[] = [];
  const region = { ...local, hosts: { ...local.hosts, run }, report: (line: string) => void reports.push(line) };
  await sql(primary, "begin; lock table rows; prepare transaction 'late'");
  await expectFailure(expectUpgradable(region, procedure), /refuses prepared transactions: 'late' in postgres/);
  await expectFailure(upgradeTrialCopy(local, own), /refuses prepared transactions/);
  await sql(primary, "rollback prepared 'late'");
  await sql(standby, 'select pg_wal_replay_pause()');
  await sql(primary, 'insert into rows select generate_series(1, 1000)');
  await expectFailure(expectUpgradable(region, procedure), /the replay is paused on db2/);
  await expectFailure(awaitReplay(region, procedure, 1), /not reached within 1 s: db2 has replayed the WAL of db1/);
  await sql(standby, 'select pg_wal_replay_resume()');
  await expectUpgradable(region, procedure);
  await awaitReplay(region, procedure, 3600);
  expect((await readValue(standby, '(select count(*) from rows)')) === '1000', 'the wait has ended before the replay');

  const options = ['-N', '-cfast', '--max-rate=32k', '-h', primary.folder, '-D', join(standby.folder, 'slow')];
  const backup = must(stage.rig, ['pg_basebackup', ...options]).then(() => 'finished', String);
  await untilTrue(primary, 'select count(*) = 1 from pg_stat_progress_basebackup');
  const waiting = awaitBackups(region, procedure);
  await waitUntil('the wait names the backup', () => Promise.resolve(reports.join().includes('a backup on db1')), 300);
  await sql(primary, 'select pg_terminate_backend(pid) from pg_stat_progress_basebackup');
  await Promise.all([waiting, backup]);
}

const versions = [13, 14, 15, 16, 17] as const;

export const upgradeCases: readonly ProductionCase[] = [
  {
    name: 'update: the dry run changes nothing, and the upgrade keeps everything',
    level: 'release',
    versions,
    play: upgradeNode,
  },
  {
    name: 'update: the upgrade to PostgreSQL 19 keeps everything',
    level: 'full',
    versions: [...versions, 18],
    play: (stage) => upgradeNode({ ...stage, next: 19 }),
  },
  {
    name: 'update: twelve subscriptions of PostgreSQL 17 keep their positions',
    versions: [18],
    play: async (stage) => upgradeNode(await findStage(stage, 17), { with: ['subscriptions'] }),
  },
  {
    name: 'update: tens of thousands of relations, with the default size of the lock table',
    level: 'full',
    versions: [15],
    play: upgradeManyRelations,
  },
  { name: 'update: paths, room and settings are refused before anything changes', versions, play: refuseEarly },
  {
    name: 'update: a prepared transaction, a paused replay and a backup are seen before the stop',
    versions,
    play: checkBeforeStop,
  },
  { name: 'update: a wait sees the replay of a standby advance', play: followReplay },
  { name: 'update: --back returns to the former tablespaces and WAL', versions, play: rollBack },
  {
    name: 'source.upgrade: everything is kept, also after interrupted runs',
    level: 'release',
    versions,
    play: upgradeSource,
  },
  { name: 'source.upgrade: the preflight has pg_upgrade check the running source', versions, play: checkRunningSource },
];
