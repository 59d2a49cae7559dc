// The plan of a take-over names exactly the settings that change: each case compares it with pg_settings before and
// after the real commands.
import { appendFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { RegionContext } from '../../../bootstrap/context.ts';
import { buildSettingsEdit } from '../../../bootstrap/server/data-directory.ts';
import { includeSettingsCall } from '../../../lib/node/data/settings-files.ts';
import { formatServerSettings } from '../../../bootstrap/server/server-settings.ts';
import { listSettingTooLowFindings } from '../../../bootstrap/preflight/findings/settings/setting-use.ts';
import { collectSourceFindings } from '../../../bootstrap/preflight/probes.ts';
import { compareAdoptedSettings } from '../../../bootstrap/server/setting-changes/preflight.ts';
import type { Hosts } from '../../../lib/host/hosts.ts';
import { localExec } from '../../../lib/host/processes/spawn.ts';
import { asPostgres, take } from '../../harness/backup/servers.ts';
import { expectEqual, type Source } from '../../harness/bootstrap/goals.ts';
import { contextOf, describeMessage, look, must as mustRun } from '../../harness/bootstrap/server.ts';
import { must, start, stop, type Instance } from '../../harness/postgres/instance.ts';
import { archiveCommits } from '../../harness/production/backups.ts';
import { runScript } from '../../harness/production/database.ts';
import { features, type Feature } from '../../harness/production/features.ts';
import { addRegion, startOriginal } from '../../harness/production/restored-region.ts';
import { expectNotes, makeMove, startSource, type SourceServer } from '../../harness/production/source-move.ts';
import type { ProductionCase, Stage } from '../../harness/production/stage.ts';
import { findNextStage } from './upgrade-node.ts';

const local: Pick<Hosts, 'run'> = { run: (_, command) => localExec({ ...command, timeoutMs: 600_000 }) };

const wanted: readonly Feature[] = ['limits', 'preloaded extension'];
const wishes = {
  with: wanted,
  without: features.filter((one) => !wanted.includes(one)),
  wal: 'inside',
  configuration: `wal_level = logical\nmax_prepared_transactions = 3\nlog_rotation_age = 1440\nmax_replication_slots = 7
shop.token = hunter2\nprimary_conninfo = 'password=hunter2'\nunix_socket_permissions = 0770\ncluster_name = shop`,
} as const;

async function startFormer(stage: Stage, startServer = startSource): Promise<SourceServer> {
  const server = await startServer(stage, wishes);
  await runScript(server, "ALTER SYSTEM SET wal_sender_timeout = '40s'; ALTER SYSTEM SET max_wal_senders = 6");
  await stop(server, 'fast');
  await start(server);
  return server;
}

/** What the tests pass to their servers, what follows from shared_buffers, and what the plan does not print. */
const uncompared =
  /^(listen_addresses|unix_socket_directories|archive_command|data_directory|(config|hba|ident)_file|wal_buffers|(commit_timestamp|(sub)?transaction)_buffers|io_max_concurrency|primary_conninfo|client_encoding)$/;

type Shown = ReadonlyMap<string, string>;

async function showAll(server: Instance): Promise<Shown> {
  const query = `SELECT json_object_agg(lower(name), current_setting(name)) FROM pg_settings
    WHERE context <> 'internal' OR name IN ('data_checksums', 'wal_segment_size')`;
  const all = JSON.parse(await runScript(server, query, 'postgres')) as Record<string, string>;
  return new Map(Object.entries(all).filter(([name]) => !uncompared.test(name)));
}

function expectPlanned(notes: readonly string[], before: Shown, after: Shown): void {
  expectNotes(notes, [/^SETTINGS_CHANGE[^]*max_slot_wal_keep_size: -1 -> 4GB/]);
  const text = notes.join('\n');
  expectEqual(/hunter2|SETTING_TOO_LOW/.exec(text), null, 'a secret or a refusal');
  const inBoth = (name: string): boolean => before.has(name) && after.has(name);
  const planned = [...text.matchAll(/^ {4}(\S+): '?(.*?)'? -> '?(.*?)'?(?:, after a restart)?$/gm)]
    .filter(([, name = '']) => inBoth(name))
    .map((parts) => parts.slice(1).join(' | ').toLowerCase());
  const real = [...before]
    .filter(([name, value]) => inBoth(name) && after.get(name) !== value)
    .map(([name, value]) => [name, value, after.get(name)].join(' | ').toLowerCase());
  const [unseen, untrue] = [real.filter((one) => !planned.includes(one)), planned.filter((one) => !real.includes(one))];
  expectEqual({ unseen, untrue }, { unseen: [], untrue: [] }, 'the changes');
}

const buildContext = ({ folder, rig }: Instance, postgres: object): RegionContext =>
  contextOf({ root: folder, port: 5432, bindir: rig.programs }, postgres);

async function planSource(region: Instance, source: Source, settings = {}): Promise<readonly string[]> {
  const context = buildContext(region, { source, settings });
  return (await collectSourceFindings(context, local as Hosts, await look(context))).map(describeMessage);
}

async function pack(from: Instance): Promise<Source> {
  await stop(from, 'fast');
  asPostgres('tar', '-cf', `${from.data}.tar`, '-C', from.folder, 'data');
  return { tar: `${from.data}.tar` };
}

const sources: Readonly<Record<string, (from: SourceServer) => Source | Promise<Source>>> = {
  dump: ({ login }) => ({ dump: login }),
  clone: ({ login }) => ({ clone: login }),
  tar: (from) => pack(from),
  in_place: (from) => stop(from, 'fast').then(() => ({ in_place: true })),
  upgrade: (from) => stop(from, 'fast').then(() => ({ upgrade: { data: from.data, programs: from.rig.programs } })),
};

async function compareMove(stage: Stage, prepare: (typeof sources)[string]): Promise<void> {
  const from = await startFormer(stage);
  const [before, source] = [await showAll(from), await prepare(from)];
  const move = makeMove('upgrade' in source || 'dump' in source ? await findNextStage(stage) : stage, source);
  if ('in_place' in source) renameSync(from.data, move.region.data);
  const notes = await planSource(move.region, source);
  await move.run();
  await move.start();
  expectPlanned(notes, before, await showAll(move.region));
}

async function compareBackup(stage: Stage): Promise<void> {
  const from = await startFormer(stage, startOriginal);
  await take(stage, from);
  await archiveCommits(from);
  const [region, keys] = [
    addRegion(stage),
    { name: 'copy', postgres: { source: { backup: { directory: stage.archive } } } },
  ];
  const notes = await region.preflight(keys);
  await region.build(keys);
  await region.start();
  expectPlanned(notes, await showAll(from), await showAll(region));
}

async function planAdoption(server: Instance, settings: object): Promise<readonly string[]> {
  const context = { ...buildContext(server, { data: server.data, settings }), adoption: 'adopt' } as const;
  const { db2: _, ...hosts } = (await look(context)).hosts;
  const notes = await compareAdoptedSettings({ context, hosts: local }, { hosts });
  return [...notes, ...listSettingTooLowFindings(context, { hosts }, String)].map(describeMessage);
}

async function compareAdoption(stage: Stage): Promise<void> {
  const server = await startFormer(stage);
  const [before, settings] = [await showAll(server), { work_mem: 4096, statement_timeout: '1h' }];
  await runScript(server, "ALTER ROLE postgres SET statement_timeout = '1h'");
  const notes = await planAdoption(server, settings);
  await runScript(server, 'ALTER ROLE postgres RESET ALL');
  const { spec, layout } = buildContext(server, { settings });
  writeFileSync(join(server.data, 'cfha.conf'), formatServerSettings(spec, layout));
  const include = buildSettingsEdit(includeSettingsCall, { data: server.data });
  await mustRun(include.run, include.input);
  await stop(server, 'fast');
  await start(server, "listen_addresses = ''");
  expectPlanned(notes, before, await showAll(server));
  expectNotes(notes, [/wal_level: logical -> replica, after a restart/]);
}

async function refuseLimits(stage: Stage): Promise<void> {
  const from = await startFormer(stage);
  await runScript(
    from,
    `SELECT pg_create_logical_replication_slot('cdc', 'pgoutput'), pg_logical_emit_message(false, '', repeat('x', 9000000));
     SELECT pg_replication_origin_create('o' || n), pg_replication_origin_advance('o' || n, '0/1') FROM generate_series(1, 4) n;
     BEGIN; CREATE TABLE pending (); PREPARE TRANSACTION 'pending';`,
  );
  const settings = {
    max_slot_wal_keep_size: '4MB',
    wal_keep_size: 0,
    wal_level: 'replica',
    max_prepared_transactions: 0,
    [stage.major < 18 ? 'max_replication_slots' : 'max_active_replication_origins']: 3,
  };
  const ofData = [/^SETTING_TOO_LOW.* 1 prepared transactions/, /^SETTING_TOO_LOW.* 4 replication origins/];
  const all = [
    ...ofData,
    /^SETTING_TOO_LOW.*slot cdc, which retains [\d.]+ MB/,
    /^SETTING_TOO_LOW.*logical replication slots: cdc/,
  ];
  const { region } = makeMove(stage, {});
  expectNotes(await planAdoption(from, settings), all);
  expectNotes(await planSource(region, { clone: from.login }, settings), ofData);
  expectNotes(await planSource(region, await pack(from), settings), all);
  renameSync(from.data, region.data);
  expectNotes(await planSource(region, { in_place: true }, settings), all);
}

async function admitIgnorance(stage: Stage): Promise<void> {
  const from = await startFormer(stage);
  const { region } = makeMove(stage, {});
  const [file, unknown] = [join(from.folder, 'shop.dump'), /max_slot_wal_keep_size: \(unknown\) -> 4GB/];
  await must(from.rig, ['pg_dump', '-Fc', '-h', from.folder, '-f', file, 'shop']);
  expectNotes(await planSource(region, { dump_file: file }), [unknown]);
  for (const script of [
    'ALTER ROLE mover NOSUPERUSER REPLICATION',
    'REVOKE CONNECT ON DATABASE postgres FROM PUBLIC',
  ]) {
    await runScript(from, script);
    expectNotes(await planSource(region, { clone: from.login }), [/max_slot_wal_keep_size: -1 -> 4GB/]);
  }
  appendFileSync(join(from.data, 'postgresql.conf'), `include '${from.folder}/site.conf'\n`);
  expectNotes(await planSource(region, await pack(from)), [unknown, /wal_keep_size: 256MB -> 1GB/]);
  expectNotes(await planSource(region, { dump: from.login }), [/^SETTINGS_UNCOMPARED.*refused/]);
}

export const settingCases: readonly ProductionCase[] = [
  { name: 'settings: the plan of an adoption has exactly the changes', play: compareAdoption },
  ...Object.entries(sources).map(([key, prepare]): ProductionCase => ({
    name: `settings: the plan of source.${key} has exactly the changes`,
    level: 'full',
    ...(key === 'upgrade' ? { versions: [13, 14, 15, 16, 17] } : {}),
    play: (stage) => compareMove(stage, prepare),
  })),
  { name: 'settings: the plan of source.backup has exactly the changes', level: 'full', play: compareBackup },
  {
    name: 'settings: limits that the data exceed are refused, whether the server runs or not',
    level: 'full',
    play: refuseLimits,
  },
  { name: 'settings: the plan says what a source does not tell', level: 'full', play: admitIgnorance },
];
