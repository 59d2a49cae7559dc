// A global database and two regions on real servers, with tables as the application has them. Each region has its own range of IDs.
import { execFile } from 'node:child_process';
import { chmodSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ourAgent } from '../../harness/agent/programs.ts';
import type { Rig } from '../../harness/agent/side.ts';
import { initialise } from '../../harness/postgres/base.ts';
import { ensureInstallation, type MajorVersion } from '../../harness/postgres/installations.ts';
import { copied, port, sql, start, stop, type Instance } from '../../harness/postgres/instance.ts';

export type World = { readonly rig: Rig; readonly root: string; readonly n: number; readonly servers: Instance[] };

export function makeWorld(rig: Rig, n: number): World {
  const root = join(rig.root, `feed${n}`);
  mkdirSync(root);
  chmodSync(root, 0o755);
  return { rig, root, n, servers: [] };
}

export async function stopWorld({ servers }: World): Promise<void> {
  await Promise.all(servers.map((server) => stop(server, 'immediate')));
}

export const passwords = { cloudforms: 'owner-secret', cfha_feed: 'feed-secret' };

/** The address at which a server listens. All have the same port. */
export const addressOf = ({ n }: World, host: number): string => `127.1.${n + 1}.${host}`;

const settings = (address: string): string => `
listen_addresses = '${address}'
wal_level = logical
max_slot_wal_keep_size = 1GB
max_replication_slots = 20
max_wal_senders = 20
max_logical_replication_workers = 12
max_sync_workers_per_subscription = 4
max_worker_processes = 20
log_statement = ddl
shared_preload_libraries = 'pg_stat_statements'
`;

/** Clients of other hosts need a password. */
const access = `local all all trust
local replication postgres trust
host all all 127.0.0.0/8 scram-sha-256
host replication postgres 127.0.0.0/8 trust
`;

/** Starts a server of a major version at the address `host` of the world. */
export async function startServer(world: World, name: string, { major, host }: { major: MajorVersion; host: number }): Promise<Instance> {
  const programs = await ensureInstallation(major, console.log);
  const rig = { ...world.rig, programs, base: initialise(join(world.rig.root, String(major)), programs) };
  const server = await copied(rig, name, { data: rig.base, root: world.root });
  writeFileSync(join(server.data, 'pg_hba.conf'), access);
  world.servers.push(server);
  await start(server, settings(addressOf(world, host)));
  return server;
} // prettier-ignore

/** As many tables as the application publishes. Each costs a process for its copy, so most tests have fewer. */
export const tableCount = 200;
const fewTables = 12;

/** Creates a role. The server logs no statement inside a block, so its log has a password only if cfha has sent one. */
export async function createRole(server: Instance, name: keyof typeof passwords, attributes: string): Promise<void> {
  await sql(server, `do $$ begin create role ${name} ${attributes} password '${passwords[name]}'; end $$`);
}

type TableOptions = { readonly count: number; readonly region?: number };

/** Creates the tables of the application, which belong to the role `cloudforms`, and rows of a region. */
async function createTables(server: Instance, { count, region }: TableOptions): Promise<void> {
  await createRole(server, 'cloudforms', 'login');
  await sql(
    server,
    `grant create on database postgres to cloudforms; grant pg_monitor to cloudforms; alter schema public owner to cloudforms;
 set role cloudforms;
 do $$ begin for n in 1..${count} loop
  execute format('create table t%s (id bigint primary key, name text, ems_id bigint, updated_on timestamp)', n);
 end loop; end $$;
 create table sessions (id bigint primary key, data text); create table dialogs (id bigint primary key, label text)`,
  );
  if (region !== undefined)
    await sql(
      server,
      `do $$ begin for n in 1..${count} loop
  execute format('insert into t%s select ${region}000000000000 + g, ''vm '' || g, g %% 7, now() from generate_series(1, 20) g', n);
 end loop; end $$; insert into sessions values (${region}000000000001, 'x'); insert into dialogs values (${region}000000000001, 'x')`,
    );
}

export type Feed = { readonly global: Instance; readonly regions: readonly Instance[]; readonly file: string };

/** Starts a global database and two regions, 10 and 20, and writes their feed file. `user`: the role of cfha at the regions. */
export async function startFeed(world: World, major: MajorVersion, { user = 'cloudforms', count = fewTables } = {}): Promise<Feed> {
  const [global, first, second] = await Promise.all([
    startServer(world, 'global', { major, host: 1 }),
    startServer(world, 'r10', { major, host: 10 }),
    startServer(world, 'r20', { major, host: 20 }),
  ]);
  await Promise.all([createTables(global, { count }), createTables(first, { count, region: 10 }), createTables(second, { count, region: 20 })]);
  const passfile = join(world.root, 'feed.pgpass');
  const lines = Object.entries({ ...passwords, postgres: 'admin-secret' }).map(([role, secret]) => `*:*:*:${role}:${secret}\n`);
  writeFileSync(passfile, lines.join(''), { mode: 0o600 });
  for (const server of [first, second]) await sql(server, "do $$ begin alter role postgres password 'admin-secret'; end $$");
  const region = (number: number) => ({ number, host: addressOf(world, number), port, database: 'postgres', user });
  const file = join(world.root, 'feed.yaml');
  const content = {
    passfile: 'feed.pgpass',
    global: { host: global.folder, port, database: 'postgres', user: 'postgres' },
    regions: [region(10), region(20)],
    exclude_presets: ['manageiq', 'cloudforms'],
  };
  writeFileSync(file, JSON.stringify(content)); // JSON is YAML
  return { global, regions: [first, second], file };
} // prettier-ignore

/** Creates the role of the global server, as an administrator does where cfha may not. */
export async function createLogins({ regions }: Feed): Promise<void> {
  for (const region of regions) await createRole(region, 'cfha_feed', 'login replication');
}

export type Result = { readonly code: number; readonly out: string; readonly err: string };

/** Runs `cfha feed COMMAND FILE` as root. `command`: the words before the file. */
export function runFeed({ file }: Pick<Feed, 'file'>, command: string, ...options: readonly string[]): Promise<Result> {
  const program = ourAgent().replace(/cfpgsql$/, 'cfha');
  return new Promise((resolve) => {
    execFile(program, ['feed', ...command.split(' '), file, ...options], { timeout: 900_000, maxBuffer: 1 << 26 }, (error, out, err) =>
      resolve({ code: error === null ? 0 : Number(error.code ?? -1), out, err }),
    );
  });
} // prettier-ignore

/** Runs a command that must succeed, and returns its output. */
export async function mustFeed(feed: Pick<Feed, 'file'>, command: string, ...options: readonly string[]): Promise<string> {
  const { code, out, err } = await runFeed(feed, command, ...options);
  if (code !== 0) throw new Error(`cfha feed ${command}: exit code ${code}\n${out}${err}`);
  return out;
} // prettier-ignore
