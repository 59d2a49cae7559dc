// Real servers on loopback addresses, for a global database and its regions.
import { randomInt } from 'node:crypto';
import { chmodSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Rig } from '../agent/side.ts';
import { initialise } from '../postgres/base.ts';
import { ensureInstallation, type MajorVersion } from '../postgres/installations.ts';
import { copied, sql, start, stop, type Instance } from '../postgres/instance.ts';

export type World = {
  readonly rig: Rig;
  readonly root: string;
  readonly network: string;
  readonly servers: Instance[];
};

export function makeWorld(rig: Rig, n: number): World {
  const root = join(rig.root, `feed${n}`);
  mkdirSync(root);
  chmodSync(root, 0o755);
  // Suites that run at the same time share the loopback device, so each world draws its own network.
  return { rig, root, network: `127.${randomInt(100, 250)}.${randomInt(256)}`, servers: [] };
}

export async function stopWorld({ servers }: World): Promise<void> {
  await Promise.all(servers.map((server) => stop(server, 'immediate')));
}

export const passwords = { cloudforms: 'owner-secret', cfha_feed: 'feed-secret' };

/** The address at which a server listens. All have the same port. */
export const addressOf = ({ network }: World, host: number): string => `${network}.${host}`;

const settings = (address: string): string => `
listen_addresses = '${address}'
password_encryption = 'scram-sha-256'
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
export async function startServer(
  world: World,
  name: string,
  { major, host }: { major: MajorVersion; host: number },
): Promise<Instance> {
  const programs = await ensureInstallation(major, console.log);
  const rig = { ...world.rig, programs, base: initialise(join(world.rig.root, String(major)), programs) };
  const server = await copied(rig, name, { data: rig.base, root: world.root });
  writeFileSync(join(server.data, 'pg_hba.conf'), access);
  world.servers.push(server);
  await start(server, settings(addressOf(world, host)));
  return server;
}

/** Creates a role. The server logs no statement inside a block, so its log has a password only if cfha has sent one. */
export async function createRole(server: Instance, name: keyof typeof passwords, attributes: string): Promise<void> {
  await sql(server, `do $$ begin create role ${name} ${attributes} password '${passwords[name]}'; end $$`);
}
