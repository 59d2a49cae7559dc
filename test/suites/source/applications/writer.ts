// Creates issues in Redmine and sends values to Zabbix, until its standard input ends. Prints a `Write` for each.
import { connect } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from '../../../harness/waiting.ts';
import { applicationsAddress, redmineKey } from './installation.ts';
import type { Application, Write } from './writes.ts';

const limitMs = 120_000;

async function createIssue(value: number): Promise<void> {
  const answer = await fetch(`http://${applicationsAddress}:3000/issues.json`, {
    method: 'POST',
    headers: { 'Content-Type': 'application/json', 'X-Redmine-API-Key': redmineKey },
    body: JSON.stringify({ issue: { project_id: 'move', subject: String(value) } }),
    signal: AbortSignal.timeout(limitMs),
  });
  await answer.arrayBuffer();
  expect(answer.status === 201, `HTTP ${answer.status}`);
}

/** https://www.zabbix.com/documentation/6.0/en/manual/appendix/protocols/header_datalen */
async function sendValue(value: number): Promise<void> {
  const data = [{ host: 'Zabbix server', key: 'count', value: String(value) }];
  const body = Buffer.from(JSON.stringify({ request: 'sender data', data }));
  const length = Buffer.alloc(8);
  length.writeUInt32LE(body.length);
  const socket = connect({ host: applicationsAddress, port: 10_051, signal: AbortSignal.timeout(limitMs) });
  socket.write(Buffer.concat([Buffer.from('ZBXD\u0001'), length, body]));
  const answer = (await buffer(socket)).subarray(13).toString();
  expect(answer.includes('processed: 1;'), `not processed: ${answer}`);
}

async function repeat(application: Application, write: (value: number) => Promise<void>): Promise<void> {
  while (!process.stdin.readableEnded) {
    const value = Date.now();
    const error = await write(value).then(() => undefined, String);
    process.stdout.write(`${JSON.stringify({ application, value, endMs: Date.now(), error } satisfies Write)}\n`);
    await sleep(500);
  }
}

process.stdin.resume();
await Promise.all([repeat('Redmine', createIssue), repeat('Zabbix', sendValue)]);
