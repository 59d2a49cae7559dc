// The programs of namespaces.ts. Each prints `ready`, and ends with its input.
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { createSpawnExec } from '../../../../lib/host/processes/spawn.ts';
import { createFailures } from '../../../../watcher/act/connections/failures.ts';
import { startConnectionService } from '../../../../watcher/act/connections/service.ts';
import { expect } from '../../../harness/waiting.ts';

const [role, address = '', ...words] = process.argv.slice(2);

async function serve(): Promise<void> {
  for (const port of words) {
    const server = createServer((socket) => socket.on('error', () => undefined).write('hello'));
    await once(server.listen(Number(port), address), 'listening');
  }
}

/** Prints `told` for each connection that ends. */
async function wait([port, count, localAddress] = words): Promise<void> {
  for (let n = 0; n < Number(count); n++) {
    const socket = connect({ host: address, port: Number(port), ...(localAddress && { localAddress }) });
    await once(socket, 'data');
    socket.on('error', () => console.log('told'));
  }
}

/** The file `granted` in the node's folder stands for Pacemaker. */
async function watch([folder = '', own = '', ...peers] = words): Promise<void> {
  const service = startConnectionService({
    log: console.log,
    failures: createFailures(console.log),
    signal: new AbortController().signal,
    file: `${folder}/connections.json`,
    isGranted: () => Promise.resolve(existsSync(`${folder}/granted`)),
    runPrivileged: async (argv, input) => {
      const { code, stderr } = await createSpawnExec()({ argv, input });
      expect(code === 0, stderr);
    },
  });
  const toMember = (name: string) => ({ name, hosts: [name] });
  service.watch([{ address, port: 5432 }]);
  await service.greet({ own: toMember(own), peers: peers.map(toMember), port: 5404, secret: Buffer.from('test') });
}

process.stdin.on('end', () => process.kill(0, 'SIGKILL')).resume();
await (role === 'serve' ? serve() : role === 'wait' ? wait() : watch());
console.log('ready');
