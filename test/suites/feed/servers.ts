// A global database and two regions on real servers, with tables as the application has them. Each region has its own
// range of IDs.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { addressOf, createRole, passwords, startServer, type World } from '../../harness/feed/servers.ts';
import type { MajorVersion } from '../../harness/postgres/installations.ts';
import { port, sql, type Instance } from '../../harness/postgres/instance.ts';

/** As many tables as the application publishes. Each costs a process for its copy, so most tests have fewer. */
export const tableCount = 200;
const fewTables = 12;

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

/**
 * Starts a global database and two regions, 10 and 20, and writes their feed file. `user`: the role of cfha at the
 * regions.
 */
export async function startFeed(
  world: World,
  major: MajorVersion,
  { user = 'cloudforms', count = fewTables } = {},
): Promise<Feed> {
  const [global, first, second] = await Promise.all([
    startServer(world, 'global', { major, host: 1 }),
    startServer(world, 'r10', { major, host: 10 }),
    startServer(world, 'r20', { major, host: 20 }),
  ]);
  await Promise.all([
    createTables(global, { count }),
    createTables(first, { count, region: 10 }),
    createTables(second, { count, region: 20 }),
  ]);
  const passfile = join(world.root, 'feed.pgpass');
  const lines = Object.entries({ ...passwords, postgres: 'admin-secret' }).map(
    ([role, secret]) => `*:*:*:${role}:${secret}\n`,
  );
  writeFileSync(passfile, lines.join(''), { mode: 0o600 });
  for (const server of [first, second])
    await sql(server, "do $$ begin alter role postgres password 'admin-secret'; end $$");
  const region = (number: number) => ({
    number,
    host: addressOf(world, number),
    port,
    database: 'postgres',
    user,
    sslmode: 'prefer',
  });
  const file = join(world.root, 'feed.yaml');
  const content = {
    passfile: 'feed.pgpass',
    global: { host: global.folder, port, database: 'postgres', user: 'postgres' },
    regions: [region(10), region(20)],
    exclude_presets: ['manageiq', 'cloudforms'],
  };
  writeFileSync(file, JSON.stringify(content)); // JSON is YAML
  return { global, regions: [first, second], file };
}

/** Creates the role of the global server, as an administrator does where cfha may not. */
export async function createLogins({ regions }: Feed): Promise<void> {
  for (const region of regions) await createRole(region, 'cfha_feed', 'login replication');
}
