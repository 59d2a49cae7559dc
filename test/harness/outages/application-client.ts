// The application as a program: logs in at the virtual IP as with verify-full, commits a row, and uses its extension and collation. Prints each attempt.
import { readFileSync } from 'node:fs';
import pg from 'pg';
import { clientDefaults } from '../testbed/client-process.ts';
import { sleep } from '../testbed/processes.ts';
import type { Attempt } from './application.ts';

const pauseMs = 1000;
const limits = { connectionTimeoutMillis: 3000, query_timeout: 4000 };
const password = readFileSync(process.argv[2] ?? '', 'utf8').trim();
const ssl = { ca: readFileSync(process.argv[3] ?? '', 'utf8'), host: clientDefaults.host };

async function attempt(): Promise<Attempt> {
  const beganMs = Date.now();
  const client = new pg.Client({ ...clientDefaults, ...limits, password, ssl });
  client.on('error', () => undefined); // the pending call gets the same error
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

for (;;) {
  process.stdout.write(`${JSON.stringify(await attempt())}\n`);
  await sleep(pauseMs);
}
