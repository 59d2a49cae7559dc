// Servers that ask for a password in every way, and each client of ours: none of them gets more than what is allowed.
import { chownSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { readAgentCall, readParameters } from '../../../../agent/invocation.ts';
import { withPrimaryClient, queryPrimaryHistory } from '../../../../agent/look/primary-connection.ts';
import { withSession } from '../../../../feed/look/connections.ts';
import { monotonicMs } from '../../../../lib/host/clock.ts';
import { findUser, type User } from '../../../../lib/host/identity.ts';
import { createSpawnExec } from '../../../../lib/host/processes/spawn.ts';
import type { PasswordMethod } from '../../../../lib/postgres/client/authentication.ts';
import { query } from '../../../../lib/postgres/client/session.ts';
import { baseBackupArgv } from '../../../../lib/postgres/data/base-backup.ts';
import { rewindArgv } from '../../../../lib/postgres/data/rewind.ts';
import { receiveWalArgv } from '../../../../lib/postgres/wal/receivewal.ts';
import { pairSchema } from '../../../../sites/config/schema.ts';
import { lookAtOtherServer } from '../../../../sites/site/site-facts.ts';
import { openDrillSession } from '../../../../verify/client/session.ts';
import { postgresPrograms } from '../../../harness/agent/programs.ts';
import { aGlobalFile } from '../../../unit/sites/pretend-sites.ts';
import { askingServer, manners, type Manner } from './asking-server.ts';
import { expectThat, type Case } from './case.ts';

const password = 'geheimes-wort';
const limitMs = 8000;

type Client = {
  readonly name: string;
  /** Always allows SCRAM only. */
  readonly fixed?: true;
  readonly connect: (to: { port: number; passwords: PasswordMethod; place: Place }) => Promise<unknown>;
};
type Place = { readonly folder: string; readonly user: User; readonly passfile: string };

const exec = createSpawnExec();

/** As a standby’s agent asks the primary. */
function whereFor({
  port,
  passwords,
  place,
}: Parameters<Client['connect']>[0]): Parameters<typeof withPrimaryClient>[0] {
  const programs = postgresPrograms();
  const parameters = {
    master_ip: '127.0.0.1',
    pgport: String(port),
    repuser: 'replicator',
    tmpdir: join(place.folder, 'tmp'),
    passfile: place.passfile,
    password_auth: passwords,
    pgdata: join(place.folder, 'data'),
    psql: `${programs}/psql`,
    pgctl: `${programs}/pg_ctl`,
    rep_mode: 'async',
  };
  const env = Object.fromEntries(Object.entries(parameters).map(([name, value]) => [`OCF_RESKEY_${name}`, value]));
  const call = { ...readAgentCall(env, readParameters(env).parameters, 60_000), node: 'db2' };
  return { call, user: place.user, exec, deadline: monotonicMs() + limitMs };
}

/** A program of PostgreSQL's, as the agent starts it. */
const program = (
  name: string,
  argvFor: (programs: string) => Parameters<Parameters<Parameters<typeof withPrimaryClient>[1]>[0]['run']>[0],
): Client => ({
  name,
  connect: (to) =>
    withPrimaryClient(whereFor(to), (primary) =>
      primary.run(argvFor(`${postgresPrograms()}/pg_ctl`), { timeoutMs: 1500 }),
    ),
});

const clients: readonly Client[] = [
  {
    name: 'a session',
    connect: ({ port, passwords, place }) =>
      query(
        { host: '127.0.0.1', port, user: 'u', database: 'd', password, passwords, as: place.user, timeoutMs: 1000 },
        (rows) => (rows.length === 0 ? 'select' : undefined),
      ),
  },
  {
    name: 'cfha verify',
    fixed: true,
    connect: async ({ port }) =>
      (await openDrillSession({ host: '127.0.0.1', port, database: 'd', user: 'u', password })).query('select'),
  },
  {
    name: 'cfha feed',
    fixed: true,
    connect: ({ port }) => {
      const server = { host: '127.0.0.1', port, database: 'd', user: 'u' };
      const login = { server, passwords: `*:*:*:*:${password}\n`, label: 'region 1', timeoutMs: 1000 };
      return withSession(login, (session) => session.query('select'));
    },
  },
  {
    name: 'cfha global, the other site’s server',
    connect: ({ port, passwords, place }) => {
      const sites = { first: { host: 'db1', address: '127.0.0.2' }, second: { host: 'db2', address: '127.0.0.1' } };
      const database = { ...aGlobalFile.database, passfile: place.passfile, password_auth: passwords };
      const spec = pairSchema.parse({
        ...aGlobalFile,
        ...sites,
        database,
        postgres: { ...aGlobalFile.postgres, port },
      });
      return lookAtOtherServer({ site: 'first', spec, user: place.user, exec } as Parameters<
        typeof lookAtOtherServer
      >[0]);
    },
  },
  {
    name: 'a standby’s agent, who asks the primary who it is',
    connect: (to) => withPrimaryClient(whereFor(to), (primary) => queryPrimaryHistory(whereFor(to), primary)),
  },
  program('pg_basebackup', (pgctl) => baseBackupArgv(pgctl, 'replication', 'copy')),
  program('pg_receivewal', (pgctl) => receiveWalArgv(pgctl, 'replication', { into: '.', to: 0x2000000n })),
  program('pg_rewind', (pgctl) => rewindArgv({ pgctl, data: '.' }, 'database')),
];

async function place(): Promise<Place> {
  const user = await findUser('postgres', exec);
  if (user === undefined) throw new Error('there is no user postgres');
  const folder = mkdtempSync('/var/tmp/hostile-');
  chownSync(folder, user.uid, user.gid);
  const passfile = join(folder, 'pass');
  writeFileSync(passfile, `*:*:*:*:${password}\n`, { mode: 0o600 });
  chownSync(passfile, user.uid, user.gid);
  return { folder, user, passfile };
}

/** What a client may not send where the method is the weakest that is allowed. */
const forbidden: Readonly<Record<PasswordMethod, RegExp>> = {
  'scram-sha-256': new RegExp(`${password}|md5[0-9a-f]{32}`),
  md5: new RegExp(password),
  password: /^\b$/,
};

async function tryOne(client: Client, manner: Manner, passwords: PasswordMethod): Promise<string> {
  const at = await place();
  const server = await askingServer(manner);
  const began = performance.now();
  try {
    await client.connect({ port: server.port, passwords, place: at }).catch(() => undefined);
    const what = `${client.name}, ${manner.name}, ${passwords} allowed`;
    expectThat(performance.now() - began < limitMs + 2000, `${what}: it did not end in time`);
    expectThat(server.connections() > 0, `${what}: it has not asked`);
    expectThat(
      !forbidden[passwords].test(server.received()),
      `${what}: it has sent ${JSON.stringify(server.received().slice(0, 200))}`,
    );
    return server.received();
  } finally {
    server.close();
    rmSync(at.folder, { recursive: true, force: true });
  }
}

const toEach = (client: Client): Case => ({
  name: `a server that asks for a password in ${String(manners.length)} ways: ${client.name}`,
  run: async () => {
    const allowed: readonly PasswordMethod[] = client.fixed === true ? ['scram-sha-256'] : ['scram-sha-256', 'md5'];
    for (const manner of manners) for (const passwords of allowed) await tryOne(client, manner, passwords);
  },
});

/** Without it the others would pass where no password is at hand. */
const isFound: Case = {
  name: 'a password in clear text is given where an administrator allows that, so the clients have it at hand',
  run: async () => {
    const [manner] = manners;
    for (const client of clients.filter(({ fixed }) => fixed !== true)) {
      if (manner === undefined) continue;
      const received = await tryOne(client, manner, 'password');
      expectThat(received.includes(password), `${client.name}: it has sent ${JSON.stringify(received)}`);
    }
  },
};

export const cases: readonly Case[] = [...clients.map(toEach), isFound];
