// A consumer of the logical slot `changes` that confirms only the changes it has got, as Debezium does by default. It
// prints each change, and never creates its slot. Arguments: the hosts. The login comes from libpq's variables.
import { setTimeout as sleep } from 'node:timers/promises';
import pg from 'pg';

let confirmed = 0n;

async function consumeUntilError(host: string): Promise<void> {
  const client = new pg.Client({ host, connectionTimeoutMillis: 1000, replication: 'database' } as pg.ClientConfig);
  const connection = client.connection as pg.Connection & { sendCopyFromChunk: (bytes: Buffer) => void };
  const confirm = (): void => {
    const reply = Buffer.alloc(34).fill('r', 0, 1);
    for (const at of [1, 9, 17]) reply.writeBigUInt64BE(confirmed, at);
    connection.sendCopyFromChunk(reply);
  };
  client.on('error', () => undefined); // the query fails too
  connection.on('copyData', ({ chunk }: { chunk: Buffer }) => {
    if (chunk[0] !== 'w'.charCodeAt(0)) return;
    process.stdout.write(`${chunk.toString('utf8', 25)}\n`);
    if (chunk.readBigUInt64BE(1) > confirmed) confirmed = chunk.readBigUInt64BE(1);
  });
  let timer: NodeJS.Timeout | undefined;
  try {
    await client.connect();
    timer = setInterval(confirm, 5000);
    await client.query('START_REPLICATION SLOT changes LOGICAL 0/0');
  } catch (error) {
    process.stderr.write(`${host}: ${String(error)}\n`);
  }
  clearInterval(timer);
  connection.stream.destroy();
}

for (;;) {
  for (const host of process.argv.slice(2)) await consumeUntilError(host);
  // So the region gets commits before this consumer is back.
  await sleep(5000);
}
