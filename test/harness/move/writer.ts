// A client with two hosts in its connection string: inserts rows on whichever is writable, until it is killed. Prints
// the id and the host of each acknowledged row. Arguments: the hosts. The login comes from libpq's variables.
import { setTimeout as sleep } from 'node:timers/promises';
import pg from 'pg';

async function writeUntilError(host: string): Promise<void> {
  const client = new pg.Client({ host, connectionTimeoutMillis: 500, query_timeout: 30_000 });
  client.on('error', () => undefined); // the next query fails too
  try {
    await client.connect();
    for (;;) {
      const { rows } = await client.query<{ id: string }>('INSERT INTO moved DEFAULT VALUES RETURNING id');
      process.stdout.write(`${rows[0]?.id ?? ''} ${host}\n`);
      await sleep(20);
    }
  } catch (error) {
    process.stderr.write(`${host}: ${String(error)}\n`);
    client.connection.stream.destroy();
  }
}

for (;;) {
  for (const host of process.argv.slice(2)) await writeUntilError(host);
  await sleep(50);
}
