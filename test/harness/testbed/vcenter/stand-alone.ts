// A vCenter without a testbed, on the loopback interface of a release. The machines are only data.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import type { Release } from '../../platforms/in-release.ts';
import { exitCode } from '../processes.ts';
import type { Machine } from './inventory.ts';
import { createVcenterServer } from './server.ts';
import type { Credentials, Vcenter } from './vcenter.ts';

type Inventory = Credentials & Readonly<{ machines: readonly Machine[] }>;

/**
 * Calls `use` while a vCenter answers at 127.0.0.1 of the release. Returns the power tasks that it was given, such as
 * `vm-1 off`.
 */
export async function withVcenter(release: Release, inventory: Inventory, use: () => Promise<void>): Promise<string[]> {
  const pem = await release.shell(
    'openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=vcenter -keyout /run/key; cat /run/key',
  );
  const args = [`--net=${release.network}`, process.execPath, import.meta.filename, JSON.stringify(inventory), pem];
  const server = spawn('nsenter', args, { stdio: ['ignore', 'inherit', 'inherit', 'ipc'] });
  const ended = exitCode(server);
  const tasks: string[] = [];
  try {
    await Promise.race([once(server, 'message'), ended]);
    server.on('message', (task: string) => tasks.push(task));
    await use();
    return tasks;
  } finally {
    server.kill();
    await ended;
  }
}

function simulateVcenter({ machines, user, password }: Inventory): Vcenter {
  const present = new Map(machines.map((machine) => [machine.id, machine]));
  const session = 'c0ffee';
  return {
    machines: () => [...present.values()],
    isOpen: (caller) => caller.session === session,
    note: () => undefined,
    login: (_, given) => (given.user === user && given.password === password ? session : undefined),
    logout: () => true,
    power: (_, machine, power) => {
      present.set(machine.id, { ...machine, power });
      process.send?.(`${machine.id} ${power}`);
      return 'task-1';
    },
  };
}

if (import.meta.main) {
  const [inventory = '', pem] = process.argv.slice(2);
  const server = createVcenterServer(simulateVcenter(JSON.parse(inventory) as Inventory), { key: pem, cert: pem });
  server.listen(443, '127.0.0.1', () => process.send?.('listening'));
}
