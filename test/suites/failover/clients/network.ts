// Network namespaces on one bridge: the clients' host has the number 1, and the nodes have 2 and 3.
import { spawn } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { createInterface } from 'node:readline';
import type { Family } from '../../../../lib/host/network/address.ts';
import { deleteNamespace } from '../../../harness/testbed/network.ts';
import { killProcessGroup, must } from '../../../harness/testbed/processes.ts';
import { becomesTrue, expect } from '../../../harness/waiting.ts';

export type Program = Readonly<{ lines: readonly string[]; kill: () => Promise<unknown> }>;
export type Network = Awaited<ReturnType<typeof openNetwork>>;

export async function openNetwork(family: Family, stack: AsyncDisposableStack) {
  const folder = stack.adopt(mkdtempSync(join(tmpdir(), 'cfha-stock-')), (path) => rmSync(path, { recursive: true }));
  const nameOf = (n: number) => `${basename(folder)}-${n}`;
  const addressOf = (n: number) => (family === 'ipv6' ? `fd00:78::${n}` : `10.78.0.${n}`);
  const sh = (n: number, script: string) => must('ip', ['netns', 'exec', nameOf(n), 'sh', '-ec', script]);
  const add = (n: number, address: string) =>
    sh(n, `ip address replace ${address}/${family === 'ipv6' ? '64 nodad' : 24} dev eth0`);
  const vip = addressOf(100);
  const start = async (n: number, ...words: readonly string[]): Promise<Program> => {
    const argv = ['netns', 'exec', nameOf(n), process.execPath, join(import.meta.dirname, 'host.ts'), ...words];
    const child = spawn('ip', argv, { detached: true, stdio: ['pipe', 'pipe', 'inherit'] });
    const kill = () => killProcessGroup(child);
    stack.defer(kill);
    const lines: string[] = [];
    createInterface(child.stdout).on('line', (line) => lines.push(line));
    expect(await becomesTrue(() => lines.includes('ready'), { seconds: 60 }), `not ready: ${words.join(' ')}`);
    return { lines, kill };
  };
  /** A second boot gives the node a kernel without connections. */
  const boot = async (n: number): Promise<void> => {
    await deleteNamespace(nameOf(n));
    await must('ip', ['netns', 'add', nameOf(n)]);
    stack.defer(() => deleteNamespace(nameOf(n)));
    const cable = `n${n} up master eth0 type veth peer name eth0 netns ${nameOf(n)}`;
    await sh(1, `ip link add ${n === 1 ? 'eth0 address 02:78:00:00:00:01 type bridge mcast_snooping 0' : cable}`);
    await sh(n, 'ip link set lo up; ip link set eth0 up');
    await add(n, addressOf(n));
    await sh(1, 'ip neighbour flush all');
    mkdirSync(join(folder, String(n)), { recursive: true });
  };
  for (const n of [1, 2, 3]) await boot(n);
  return {
    vip,
    sh,
    add,
    boot,
    start,
    cut: (n: number) => sh(1, `ip link delete n${n}`),
    fileOf: (n: number) => join(folder, String(n), 'connections.json'),
    watch: (n: number) => start(n, 'watch', vip, join(folder, String(n)), addressOf(n), addressOf(5 - n)),
    /** Gives a node the address by right. The flush stands for the announcement. */
    grant: async (n: number): Promise<void> => {
      await add(n, vip);
      await sh(1, `ip neighbour flush to ${vip}`);
      writeFileSync(join(folder, String(n), 'granted'), '');
    },
  };
}
