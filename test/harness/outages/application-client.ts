// The application as a program: logs in as with verify-full, commits a row, and uses its extension and collation.
// Prints each attempt. Beside it, a writer for each site prints its commits.
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { connect } from 'node:net';
import pg from 'pg';
import { clientDefaults } from '../testbed/client-process.ts';
import { sleep } from '../testbed/processes.ts';
import type { Attempt, Commit, Target } from './application.ts';

const pausesMs = { application: 1000, writer: 100 };
const limitsMs = { port: 1000, login: 3000, query: 4000, lateCommit: 90_000 };
const password = readFileSync(process.argv[2] ?? '', 'utf8').trim();
const { addresses, ca } = JSON.parse(process.argv[3] ?? '') as Target;
const isPair = addresses.length > 1;

const print = (record: Attempt | Commit): boolean => process.stdout.write(`${JSON.stringify(record)}\n`);

function createClient(host: string, queryMs: number): pg.Client {
  const ssl = ca !== undefined && { ca: readFileSync(ca, 'utf8'), host };
  const limits = { connectionTimeoutMillis: limitsMs.login, query_timeout: queryMs };
  const client = new pg.Client({ ...clientDefaults, ...limits, host, password, ssl });
  client.on('error', () => undefined); // the pending call gets the same error
  return client;
}

function isPortOpen(host: string): Promise<boolean> {
  const socket = connect({ host, port: clientDefaults.port, signal: AbortSignal.timeout(limitsMs.port) });
  return once(socket, 'connect')
    .then(
      () => true,
      () => false,
    )
    .finally(() => socket.destroy());
}

/** As a traffic manager: the first site while its port is open. */
async function chooseAddress(): Promise<string> {
  const [first, second] = addresses;
  return second === undefined || (await isPortOpen(first)) ? first : second;
}

async function attempt(): Promise<Attempt> {
  const beganMs = Date.now();
  const client = createClient(await chooseAddress(), limitsMs.query);
  let committed = false;
  try {
    await client.connect();
    await client.query('insert into orders values ($1)', [beganMs]);
    committed = true;
    await client.query(`select name from customers where mail <> 'A@example.org' order by name`);
    return { beganMs, endedMs: Date.now(), committed };
  } catch (error) {
    return { beganMs, endedMs: Date.now(), committed, error: String(error) };
  } finally {
    void client.end();
  }
}

const marking =
  'insert into marks default values returning left(pg_walfile_name(pg_current_wal_insert_lsn()), 8) as hex';

/**
 * Returns when the session fails or hangs. A commit that hangs is still awaited, because its late answer counts too.
 */
async function writeInSession(address: string): Promise<void> {
  const client = createClient(address, limitsMs.lateCommit);
  const commit = async (): Promise<boolean> => {
    const { rows } = await client.query<{ hex: string }>(marking);
    print({ address, timeline: parseInt(rows[0]?.hex ?? '', 16), atMs: Date.now() });
    return true;
  };
  let works = client.connect().then(
    () => true,
    () => false,
  );
  while (await Promise.race([works, sleep(limitsMs.query).then(() => false)]))
    works = sleep(pausesMs.writer)
      .then(commit)
      .catch(() => false);
  void works.then(() => client.end());
}

async function keepWriting(address: string): Promise<never> {
  for (;;) {
    if (await isPortOpen(address)) await writeInSession(address);
    await sleep(2 * pausesMs.writer);
  }
}

if (isPair) void Promise.all(addresses.map(keepWriting));
for (;;) {
  print(await attempt());
  await sleep(pausesMs.application);
}
