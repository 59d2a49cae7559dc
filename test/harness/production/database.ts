// A production database: built once for each version and combination, and copied for each case.
import { execFileSync } from 'node:child_process';
import { appendFileSync, mkdirSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { addServer, asPostgres, makeFolder, startServer } from '../backup/servers.ts';
import { must, stop, type Instance } from '../postgres/instance.ts';
import { must as mustRun } from '../testbed/processes.ts';
import { chooseCombination, listSettings, type Combination, type Demands } from './combination.ts';
import { base, defineFeature } from './features.ts';
import { mountVolume, type Stage } from './stage.ts';
import { prepareInitdbOptions } from './initdb.ts';

/** A running server, with its socket in `folder`. The directory `volumes` has its linked WAL and its tablespaces. */
export type Production = Instance &
  Readonly<{
    combination: Combination;
    volumes: string;
    /** What the features set, in conf.d/production.conf of the data directory. */
    settings: Readonly<Record<string, string>>;
  }>;

type Wishes = Demands &
  Readonly<{
    /** False: the server has no WAL archive. Otherwise `cfha wal` archives into the stage's. */
    archives?: false;
    /** Further lines of postgresql.conf. */
    configuration?: string;
  }>;

/** Nothing changes the files by itself, so that each change has a cause. */
const quietSettings = `
listen_addresses = ''
fsync = off
shared_buffers = 32MB
autovacuum = off
checkpoint_timeout = 1h
wal_log_hints = on
wal_recycle = off
password_encryption = 'scram-sha-256'
include_dir = 'conf.d'
`;

/** With the attributes that initdb gives, which the role keeps in a region. */
const secondSuperuserSql = 'CREATE ROLE postgres SUPERUSER CREATEDB CREATEROLE REPLICATION BYPASSRLS LOGIN';

/** Runs a script of psql as the superuser, and returns its output. The script starts in `database`. */
export async function runScript(server: Instance, script: string, database = 'shop'): Promise<string> {
  const args = ['-XAtq', '-v', 'ON_ERROR_STOP=1', '-h', server.folder, '-U', 'postgres', '-d', database, '-f', '-'];
  const env = { PGCLIENTENCODING: 'UTF8' };
  return (await mustRun(join(server.rig.programs, 'psql'), args, { input: script, env })).trim();
}

const joinScripts = (scripts: readonly (string | undefined)[]): string =>
  scripts.filter((script) => script !== undefined).join('\n\\connect shop\n');

const originals = new Map<string, Promise<string>>();

/** Returns the folder of the stopped original. */
function ensureOriginal(stage: Stage, combination: Combination): Promise<string> {
  const key = JSON.stringify([stage.major, { ...combination, wal: undefined }]);
  const original = originals.get(key) ?? buildOriginal(stage, combination, `original${originals.size}`);
  originals.set(key, original);
  return original;
}

async function buildOriginal({ rig, major }: Stage, combination: Combination, name: string): Promise<string> {
  const folder = join(rig.root, name);
  const server = { name, rig, folder, data: join(folder, 'data') };
  const site = { major, tablespace: join(folder, 'fast'), publisher: join(rig.root, 'publisher') };
  for (const path of [folder, site.tablespace]) makeFolder(path);
  const checksums = combination.features.includes('checksums') ? ['-k'] : major >= 18 ? ['--no-data-checksums'] : [];
  const options = ['-N', '-Atrust', ...prepareInitdbOptions(combination, major)];
  await must(rig, ['initdb', ...options, ...checksums, server.data]);
  const lines = Object.entries(listSettings(combination, major)).map(([key, value]) => `${key} = '${value}'\n`);
  mkdirSync(join(server.data, 'conf.d'));
  writeFileSync(join(server.data, 'conf.d/production.conf'), lines.join(''));
  execFileSync('chown', ['-R', 'postgres:', join(server.data, 'conf.d')]);
  await startServer(server, quietSettings);
  try {
    if (combination.superuser !== 'postgres')
      await must(rig, ['psql', '-X', '-h', folder, '-U', combination.superuser, '-c', secondSuperuserSql, 'postgres']);
    const scripts = [base, ...combination.features.map(defineFeature)].map(({ create }) => create?.(site));
    await runScript(server, joinScripts(scripts), 'postgres');
  } finally {
    await stop(server, 'fast');
  }
  return folder;
}

/** Starts a primary with the combination of the stage's seed. The tablespace fast is a mount point. */
export async function startProduction(stage: Stage, wishes: Wishes = {}): Promise<Production> {
  const combination = chooseCombination(stage.seed, wishes);
  const original = await ensureOriginal(stage, combination);
  const server = addServer(stage);
  const settings = listSettings(combination, stage.major);
  const production = { ...server, combination, settings, volumes: join(server.folder, 'volumes') };
  makeFolder(production.volumes);
  await mustRun('cp', ['-a', join(original, 'data'), server.data]);
  await copyTablespace(original, production);
  placeWal(production);
  appendFileSync(join(server.data, 'postgresql.conf'), 'wal_keep_size = 256MB\n');
  if (wishes.archives !== false) enableArchiving(stage, server);
  await startServer(server, wishes.configuration);
  return production;
}

async function copyTablespace(original: string, { rig, data, volumes }: Production): Promise<void> {
  for (const oid of readdirSync(join(data, 'pg_tblspc'))) {
    const location = join(volumes, 'fast');
    mountVolume(rig, location);
    await mustRun('cp', ['-a', `${original}/fast/.`, location]);
    asPostgres('ln', '-sfn', location, join(data, 'pg_tblspc', oid));
  }
}

/** Moves the real directory pg_wal to the place that the combination names. */
export function placeWal({ rig, data, volumes, combination }: Production): void {
  if (combination.wal === 'inside') return;
  const [wal, aside] = [join(data, 'pg_wal'), join(data, 'pg_wal.aside')];
  const linked = join(volumes, 'wal/pg_wal');
  renameSync(wal, aside);
  mountVolume(rig, combination.wal === 'mount' ? wal : join(volumes, 'wal'));
  execFileSync('cp', ['-aT', aside, combination.wal === 'mount' ? wal : linked]);
  if (combination.wal === 'link') asPostgres('ln', '-s', linked, wal);
  rmSync(aside, { recursive: true });
}

function enableArchiving({ cfha, archive }: Stage, { data }: Instance): void {
  asPostgres(cfha, 'wal', 'init', '--directory', archive, '--data', data);
  appendFileSync(
    join(data, 'postgresql.conf'),
    `archive_mode = on\narchive_command = '${cfha} wal archive %p %f --directory ${archive}'\n`,
  );
}

/** The directory of the tablespace late, within `volumes`. */
export const lateLocation = 'late comer';

/** Creates the tablespace late, and moves a table with rows into it. For the time after the first backup. */
export async function addLateTablespace(production: Production): Promise<void> {
  const location = join(production.volumes, lateLocation);
  makeFolder(location);
  await runScript(
    production,
    `CREATE TABLESPACE late LOCATION '${location}';
     ALTER TABLE sales.orders SET TABLESPACE late;
     CREATE TABLE sales.returns TABLESPACE late AS SELECT n AS id FROM generate_series(1, 1000) n;`,
  );
}

/** Changes rows of most features, as the application would. */
export async function workOneRound(production: Production): Promise<void> {
  const parts = [base, ...production.combination.features.map(defineFeature)];
  await runScript(production, joinScripts(parts.map(({ work }) => work)));
}
