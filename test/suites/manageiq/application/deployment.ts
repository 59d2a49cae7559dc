// A global database and its regions with the application's schema, and their feed file.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { addressOf, createRole, passwords, startServer, type World } from '../../../harness/feed/servers.ts';
import type { MajorVersion } from '../../../harness/postgres/installations.ts';
import { port, sql, type Instance } from '../../../harness/postgres/instance.ts';
import { rowsSql, sequencesSql, tablesSql } from './schema.ts';

/** A server whose database `postgres` belongs to the application. The global database has a region number as well. */
export type Database = Instance & Readonly<{ number: number; address: string }>;

/** `region` is the first of `regions`. */
export type Deployment = Readonly<{ global: Database; region: Database; regions: readonly Database[]; file: string }>;

type Shape = Readonly<{
  major: MajorVersion;
  numbers: readonly [number, ...number[]];
  /** The attribute of the role `cloudforms`, which owns the tables. On an appliance the owner is a superuser. */
  owner: 'superuser' | 'nosuperuser';
  /** Statements that create the tables in each database. */
  tables: string;
  /** Statements that fill the tables in each region. */
  rows: string;
  /** More keys of the feed file. */
  keys: object;
}>;

const usual: Shape = { major: 15, numbers: [10], owner: 'superuser', tables: tablesSql, rows: rowsSql, keys: {} };

/** Runs statements in one transaction as the application's role. */
export async function runAsOwner(database: Instance, statements: string): Promise<void> {
  await sql(database, `set role cloudforms; ${statements}`);
}

/** Starts the servers, and writes the feed file. The feed does not exist yet. */
export async function deploy(world: World, wishes: Partial<Shape> = {}): Promise<Deployment> {
  const shape = { ...usual, ...wishes };
  const [first, ...others] = shape.numbers;
  const [global, ...regions] = await Promise.all([
    startDatabase(world, 99, shape),
    startRegion(world, first, shape),
    ...others.map((number) => startRegion(world, number, shape)),
  ]);
  const deployment = { global, region: regions[0], regions, file: join(world.root, 'feed.yaml') };
  const lines = Object.entries(passwords).map(([role, password]) => `*:*:*:${role}:${password}\n`);
  writeFileSync(join(world.root, 'feed.pgpass'), lines.join(''), { mode: 0o600 });
  const content = {
    passfile: 'feed.pgpass',
    global: { host: global.folder, port, database: 'postgres', user: 'postgres' },
    regions: regions.map(describeRegion),
    exclude_presets: ['manageiq'],
    ...shape.keys,
  };
  writeFileSync(deployment.file, JSON.stringify(content)); // JSON is YAML
  return deployment;
}

/** Returns a region's entry in the feed file. */
export function describeRegion({ number, address }: Database): object {
  return { number, host: address, port, database: 'postgres', user: 'cloudforms', sslmode: 'prefer' };
}

async function startDatabase(world: World, number: number, { major, owner, tables }: Shape): Promise<Database> {
  const host = number % 250;
  const server = await startServer(world, `r${number}`, { major, host });
  await createRole(server, 'cloudforms', `login ${owner} in role pg_monitor`);
  await sql(server, 'alter database postgres owner to cloudforms');
  await runAsOwner(server, `${tables}; ${sequencesSql(number)}`);
  return { ...server, number, address: addressOf(world, host) };
}

async function startRegion(world: World, number: number, shape: Shape): Promise<Database> {
  const region = await startDatabase(world, number, shape);
  await runAsOwner(region, shape.rows);
  // Only as a superuser can cfha create this role itself.
  if (shape.owner === 'nosuperuser') await createRole(region, 'cfha_feed', 'login replication');
  return region;
}
