// A host without systemd beside the nodes: its own files, processes and network. It ends with the test's process.
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { prefixLength, type Layout } from '../../../harness/testbed/layout.ts';
import { exitCode, must } from '../../../harness/testbed/processes.ts';
import { expect } from '../../../harness/waiting.ts';

export type Host = Readonly<{
  /** Returns the path by which this machine reaches a file of the host. */
  locate: (path: string) => string;
  /** Returns the output of a script. Throws if one of its commands fails. */
  shell: (script: string) => Promise<string>;
  /** Starts a program in the foreground. Signals for it go through `passSignal`. */
  start: (script: string) => ChildProcess;
  plugIn: (layout: Layout, address: string) => Promise<void>;
}>;

const boot = `mount -t overlay overlay -o "lowerdir=$0,upperdir=$1/changes,workdir=$1/work" "$1/root"
cd "$1/root"
mount -t proc proc proc
mount --rbind /dev dev
mount -t tmpfs none dev/shm
echo localhost >proc/sys/kernel/hostname
ip link set lo up
exec chroot . bash -c 'echo up; read'`;

/** `layers`: read-only, the uppermost first. What the host changes stays in `FOLDER/changes`. */
export async function withHost<T>(layers: readonly string[], folder: string, work: (host: Host) => Promise<T>) {
  for (const name of ['changes', 'work', 'root']) mkdirSync(join(folder, name), { recursive: true });
  const namespaces = ['--mount', '--net', '--ipc', '--uts', '--pid'];
  const args = [...namespaces, '--fork', '--kill-child', 'sh', '-ec', boot, layers.join(':'), folder];
  const holder = spawn('unshare', args, { stdio: ['pipe', 'pipe', 'inherit'] });
  const ended = exitCode(holder);
  try {
    expect(Array.isArray(await Promise.race([once(holder.stdout, 'data'), ended])), `${folder}: no host has started`);
    const init = readFileSync(`/proc/${holder.pid}/task/${holder.pid}/children`, 'utf8').trim();
    return await work(openHost(init, namespaces));
  } finally {
    holder.stdin.end();
    await ended;
  }
}

function openHost(init: string, namespaces: readonly string[]): Host {
  const environment = ['env', '-i', 'PATH=/usr/sbin:/usr/bin', 'LANG=C.UTF-8'];
  const bash = ['--target', init, ...namespaces, '--root', '--wd', ...environment, 'bash', '-eo', 'pipefail', '-c'];
  return {
    locate: (path) => `/proc/${init}/root${path}`,
    shell: (script) => must('nsenter', [...bash, script]),
    start: (script) => spawn('nsenter', [...bash, script], { stdio: 'ignore' }),
    plugIn: async (layout, address) => {
      const [link, port] = [['-n', layout.netns('switch'), 'link'], `host${init}`];
      await must('ip', [...link, 'add', port, 'type', 'veth', 'peer', 'name', 'eth0', 'netns', init]);
      await must('ip', [...link, 'set', port, 'master', 'br0', 'up']);
      const input = `address add ${address}/${prefixLength} dev eth0\nlink set eth0 up\n`;
      await must('nsenter', ['--target', init, '--net', 'ip', '-batch', '-'], { input });
    },
  };
}
