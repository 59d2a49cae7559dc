// A server whose every column is in turn something else: between each client and a real server stands a program that
// replaces one.
import { existsSync, mkdirSync, chmodSync, rmSync } from 'node:fs';
import { createConnection, createServer, type Socket } from 'node:net';
import { join } from 'node:path';
import { feedSchema } from '../../../../feed/file/schema.ts';
import { readFeedFacts } from '../../../../feed/look/feed-facts.ts';
import { readStreamFacts } from '../../../../feed/look/stream-facts.ts';
import { createServerChecker } from '../../../../status/serve/watch.ts';
import { OperationalError } from '../../../../lib/host/processes/exec.ts';
import { createSpawnExec } from '../../../../lib/host/processes/spawn.ts';
import { withServiceClient, type ServiceClient } from '../../../../lib/postgres/client/libpq/service-file.ts';
import { query } from '../../../../lib/postgres/client/session.ts';
import { parseSourceSize, sourceSizeArgv } from '../../../../lib/postgres/data/base-backup.ts';
import { healthRoleSql } from '../../../../lib/postgres/server/health-role.ts';
import { waitForCheckpoint } from '../../../../lib/postgres/server/promotion-checkpoint.ts';
import { serverStatusSql, readServerStatus } from '../../../../lib/postgres/server/queries.ts';
import { queryTimelineHistory } from '../../../../lib/postgres/wal/walsender.ts';
import { parseServerWalState, serverWalStateSql } from '../../../../backup/wal/required-wal.ts';
import { postgresPrograms } from '../../../harness/agent/programs.ts';
import { int32, message } from '../../../harness/postgres/wire.ts';
import { hostileDatabase, type HostileDatabase } from '../role/server.ts';
import { flood } from './asking-server.ts';
import { expectThat, type Case } from './case.ts';
import { healthStateSql, readHealthState } from '../../../../lib/postgres/server/health-state.ts';
import { formatCertificateSql, readCertificateExpiry } from '../../../../status/collect/server/certificate.ts';

const canary = '/var/tmp/hostile-server-canary';
const huge = 300 * 1024 * 1024;

/** In the place of a column; `undefined`: NULL. */
const values: Readonly<Record<string, string | undefined>> = {
  'meta-commands': `1\n\\! touch ${canary}\n\\copy (select 1) to program 'touch ${canary}'\n`,
  'a meta-command alone': `\\! touch ${canary}`,
  'a shell’s': `$(touch ${canary})\`touch ${canary}\`; touch ${canary}`,
  quotes: `'"';drop table x;--$$`,
  'control characters': '\u001b]0;x\u0007\u001b[2J\r\n\u009b\u202e',
  nothing: '',
  NULL: undefined,
  'a large number': '9'.repeat(400),
  'JSON of another form': '[[[{"a":[null]}]]]',
};

export type Change = {
  readonly at: number;
  readonly with: 'nothing else' | 'huge' | 'notices without end' | { readonly value: string | undefined };
};

/** Columns are counted over all answers of all connections. */
export class Proxy {
  columns = 0;
  readonly listening: Promise<void>;
  readonly #change: Change;
  readonly #sockets = new Set<Socket>();
  readonly #server;

  constructor(path: string, to: string, change: Change) {
    this.#change = change;
    this.#server = createServer((client) => {
      const server = createConnection(to);
      for (const socket of [client, server]) this.#sockets.add(socket.on('error', () => undefined));
      client.pipe(server);
      client.once('close', () => server.destroy());
      server.once('close', () => client.end());
      let rest: Buffer = Buffer.alloc(0);
      server.on('data', (data: Buffer) => {
        // The answer to a knock is one byte, and no message.
        if (data.length === 1 && rest.length === 0) return void client.write(data);
        rest = Buffer.concat([rest, data]);
        for (;;) {
          const length = rest.length < 5 ? Infinity : rest.readInt32BE(1) + 1;
          if (rest.length < length) return;
          this.#pass(client, rest.subarray(0, length));
          rest = rest.subarray(length);
        }
      });
    });
    this.listening = new Promise((resolve) => {
      this.#server.listen(path, () => {
        chmodSync(path, 0o777);
        resolve();
      });
    });
  }

  #pass(client: Socket, one: Buffer): void {
    if (one[0] !== 'D'.charCodeAt(0)) return void client.write(one);
    const fields: Buffer[] = [];
    let at = 7;
    for (let n = one.readInt16BE(5); n > 0; n--) {
      const length = one.readInt32BE(at);
      const end = at + 4 + Math.max(0, length);
      const change = this.columns++ === this.#change.at ? this.#change.with : 'nothing else';
      if (change === 'notices without end') return flood(client);
      if (change === 'huge') return this.#flood(client, one.subarray(0, at));
      fields.push(change === 'nothing else' ? one.subarray(at, end) : field(change.value));
      at = end;
    }
    client.write(message('D', one.subarray(5, 7), ...fields));
  }

  /** A column of 300 MB. */
  #flood(client: Socket, before: Buffer): void {
    const head = Buffer.concat([before, int32(huge)]);
    head.writeInt32BE(head.length - 1 + huge, 1);
    client.write(head);
    const chunk = Buffer.alloc(65_536, 'x');
    let left = huge;
    const more = (): void => {
      while (left > 0 && !client.destroyed) {
        left -= chunk.length;
        if (!client.write(chunk)) return;
      }
    };
    client.on('drain', more);
    more();
  }

  close(): void {
    this.#server.close();
    this.#sockets.forEach((socket) => socket.destroy());
  }
}

function field(value: string | undefined): Buffer {
  return value === undefined ? int32(-1) : Buffer.concat([int32(Buffer.byteLength(value)), Buffer.from(value)]);
}

type At = { readonly folder: string; readonly database: HostileDatabase };
type Client = { readonly name: string; readonly ask: (at: At) => Promise<unknown> };

const limitMs = 8000;

/** A session as the server's owner, and what reads its row. */
const session = (name: string, sql: string, read: (row: Readonly<Record<string, unknown>>) => unknown): Client => ({
  name,
  ask: async ({ folder, database: { user } }) => {
    const target = {
      host: folder,
      port: 5432,
      user: 'postgres',
      database: 'postgres',
      as: user,
      owner: true,
      timeoutMs: 3000,
    };
    const [answer] = await query(target, (rows) => (rows.length === 0 ? sql : undefined));
    if (answer !== undefined && 'rows' in answer) read(answer.rows[0] ?? {});
  },
});

const psql = (): string => join(postgresPrograms(), 'psql');

const program = (name: string, ask: (other: ServiceClient) => Promise<unknown>): Client => ({
  name,
  ask: ({ folder, database: { user, folder: own } }) => {
    const base = { host: folder, port: '5432', user: 'postgres' };
    const services = {
      replication: { ...base, dbname: 'replication', replication: 'true' },
      database: { ...base, dbname: 'postgres' },
    };
    return withServiceClient(
      { prefix: `${own}/ask-`, user, exec: createSpawnExec(), services, passwords: 'scram-sha-256' },
      ask,
    );
  },
});

const clients: readonly Client[] = [
  session('the agent’s monitor, and the look at the other site', serverStatusSql, readServerStatus),
  session('cfha wal', serverWalStateSql, parseServerWalState),
  session('cfha status', healthStateSql, readHealthState),
  session('cfha check', formatCertificateSql(), readCertificateExpiry),
  {
    name: 'cfha feed',
    ask: async ({ folder }) => {
      const server = { host: folder, database: 'postgres', user: 'postgres' };
      const spec = feedSchema.parse({ passfile: 'none', global: server, regions: [{ number: 1, ...server }] });
      const file = { spec, passwords: '', claims: [] };
      await readFeedFacts(file, []);
      return readStreamFacts(file);
    },
  },
  {
    name: 'cfha serve',
    ask: ({ folder, database: { user } }) => {
      const target = { host: folder, port: 5432, user: 'postgres', database: 'postgres', as: user, owner: true };
      const watched = createServerChecker({
        target,
        gate: () => Promise.resolve(true),
        limitMs: 3000,
        freshMs: 0,
        testWriteValidMs: 0,
      });
      return watched.find().finally(watched.end);
    },
  },
  program('who the primary is', (other) =>
    queryTimelineHistory(other, {
      psql: psql(),
      service: 'replication',
      timeoutMs: 3000,
      notReady: () => Promise.resolve(undefined),
    }),
  ),
  program('how large the primary is', async (other) =>
    parseSourceSize(await other.run(sourceSizeArgv(psql(), 'database'), { timeoutMs: 3000 })),
  ),
  program('whether the primary has made a checkpoint', (other) =>
    waitForCheckpoint(other, { psql: psql(), left: () => 1500, pause: () => Promise.resolve() }),
  ),
];

/** Returns how many columns there were. An error that is no answer's is a mistake of ours. */
async function tryOne(client: Client, database: HostileDatabase, change: Change): Promise<number> {
  const folder = join(database.folder, 'between');
  mkdirSync(folder);
  chmodSync(folder, 0o755);
  const proxy = new Proxy(join(folder, '.s.PGSQL.5432'), join(database.folder, '.s.PGSQL.5432'), change);
  await proxy.listening;
  const began = performance.now();
  const what = `${client.name}, column ${String(change.at)}: ${JSON.stringify(change.with).slice(0, 80)}`;
  try {
    await client.ask({ folder, database }).catch((error: unknown) => {
      expectThat(
        error instanceof OperationalError,
        `${what}: ${error instanceof Error ? (error.stack ?? '') : String(error)}`,
      );
    });
    expectThat(performance.now() - began < limitMs, `${what}: it did not end in time`);
    expectThat(!existsSync(canary), `${what}: it has executed a command`);
    return proxy.columns;
  } finally {
    proxy.close();
    rmSync(folder, { recursive: true, force: true });
  }
}

const toEach = (client: Client): Case => ({
  name: `a server whose every column is in turn ${String(Object.keys(values).length)} other things, and 300 MB, and whose answer never ends: ${client.name}`,
  run: async () => {
    rmSync(canary, { force: true });
    const database = await hostileDatabase(healthRoleSql);
    try {
      const columns = await tryOne(client, database, { at: -1, with: 'nothing else' });
      expectThat(columns > 0, `${client.name} has no columns`);
      for (let at = 0; at < columns; at++) {
        for (const value of Object.values(values)) await tryOne(client, database, { at, with: { value } });
      }
      await tryOne(client, database, { at: 0, with: 'notices without end' });
      const before = process.memoryUsage().rss;
      for (let at = 0; at < columns; at++) await tryOne(client, database, { at, with: 'huge' });
      const grown = process.memoryUsage().rss - before;
      expectThat(grown < 256 * 1024 * 1024, `${client.name}: ${String(grown)} bytes of memory for an answer of 300 MB`);
    } finally {
      database.end();
    }
  },
});

export const cases: readonly Case[] = clients.map(toEach);
