import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from '@jest/globals';
import { createSpawnExec } from '../../../../lib/host/processes/spawn.ts';
import { measureSilenceMs } from '../../../../watcher/act/address/cut-server.ts';
import { needing } from '../../skipping.ts';

needing(
  'ss',
  ['/usr/bin/ss', '/usr/sbin/ss'].some((path) => existsSync(path)),
).it('the silence of a client counts from its last data, whatever the server has sent since', async () => {
  const exec = createSpawnExec();
  // The limit of a busy machine is not the subject.
  const patient: typeof exec = (command) => exec({ ...command, timeoutMs: 60_000 });
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const client = connect((server.address() as AddressInfo).port, '127.0.0.1');
  const [accepted] = (await once(server, 'connection')) as [Socket];
  try {
    client.write('reply');
    await once(accepted, 'data');
    await sleep(300);
    accepted.write('WAL');
    await once(client, 'data');
    const peer = { address: '127.0.0.1', port: accepted.remotePort ?? 0 };
    expect(await measureSilenceMs(peer, patient)).toBeGreaterThanOrEqual(280);
    expect(await measureSilenceMs({ ...peer, port: 1 }, patient)).toBeUndefined();
  } finally {
    client.destroy();
    accepted.destroy();
    server.close();
  }
});
