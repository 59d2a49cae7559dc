// node-postgres with default settings: client.ts HOST HABIT=SQL...
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import pg from 'pg';

const [host, ...words] = process.argv.slice(2);

async function work([habit = '', sql = '']: readonly string[]): Promise<void> {
  for (; ; await sleep(100)) {
    // The next query, or `once`, reports the error.
    const client = new pg.Client({ host }).on('error', () => undefined);
    try {
      await client.connect();
      await client.query(sql);
      console.log(`${habit} works`);
      for (; ; await sleep(50)) await (habit === 'listen' ? once(client, 'notification') : client.query(sql));
    } catch (error) {
      console.log(`${habit} error ${String(error)}`);
      void client.end();
    }
  }
}

process.stdin.on('end', () => process.exit()).resume();
await Promise.all(words.map((word) => work(word.split('='))));
