// Runs the programs of a Debian release without a testbed: in a throw-away overlay of its root filesystem, in
// namespaces of their own.
import { spawn } from 'node:child_process';
import { dirname } from 'node:path';
import { createInterface } from 'node:readline';
import { root } from '../checkout.ts';
import { say, type Case } from '../suite/case.ts';
import type { Level } from '../suite/entry.ts';
import { ensureRootfs, suites, type Suite } from '../testbed/disks/rootfs.ts';
import { exitCode, run, type Outcome, type RunOptions } from '../testbed/processes.ts';

export type Release = Readonly<{
  /**
   * The release's root directory, for reading and writing its files from outside. An absolute symbolic link leads out
   * of it.
   */
  root: string;
  /** The path of its network namespace, which has only the loopback interface. */
  network: string;
  /** Runs a program as root. A daemon must redirect its output, and then runs until the release ends. */
  run: (argv: readonly string[], options?: RunOptions) => Promise<Outcome>;
  /** Runs a shell script that has to succeed, and returns its output. */
  shell: (script: string) => Promise<string>;
}>;

const namespaces = ['--mount', '--net', '--ipc', '--uts', '--pid'];
const environment = { PATH: '/usr/sbin:/usr/bin:/sbin:/bin', HOME: '/root', LANG: 'C.UTF-8' };

// The first process prints its id as the caller sees it. The end of its standard input ends all processes and mounts.
const firstProcess = `set -eu
read -r pid _ </proc/self/stat
mount -t tmpfs release /mnt
mkdir -m 755 /mnt/upper /mnt/work /mnt/root
mount -t overlay release -o "lowerdir=$1,upperdir=/mnt/upper,workdir=/mnt/work" /mnt/root
cd /mnt/root
mount -t proc proc proc
mount -t tmpfs -o mode=755 dev dev
mkdir -m 1777 dev/shm
for device in null zero random urandom; do : >dev/$device; mount --bind /dev/$device dev/$device; done
ln -s /proc/self/fd dev/fd; ln -s fd/0 dev/stdin; ln -s fd/1 dev/stdout; ln -s fd/2 dev/stderr
shift
for folder; do mkdir -p ".$folder"; mount --bind -o ro "$folder" ".$folder"; done
cp -L /usr/lib/*/libatomic.so.1 usr/lib/
exec chroot . sh -ec 'ip link set lo up; echo "$0"; cat; exit' "$pid"`;

/** Calls `use` with a fresh copy of a release. Nothing of that copy remains afterwards. */
export async function inRelease<T>(suite: Suite, use: (release: Release) => Promise<T>): Promise<T> {
  const args = [
    ...namespaces,
    '--fork',
    '--kill-child',
    'sh',
    '-c',
    firstProcess,
    'sh',
    await ensureRootfs(suite, say),
    // A node call runs from the sources, in a Node.js that needs libatomic.
    root,
    dirname(process.execPath),
  ];
  const first = spawn('unshare', args, { env: environment, stdio: ['pipe', 'pipe', 'inherit'] });
  const ended = exitCode(first);
  try {
    for await (const pid of createInterface(first.stdout)) return await use(enterRelease(pid));
    throw new Error(`the root filesystem of ${suite} cannot be mounted`);
  } finally {
    first.stdin.end();
    await ended;
  }
}

/** Returns a case for each Debian release. `level` is that of Debian 12. */
export function forEachSuite(name: string, level: Level, play: (suite: Suite) => Promise<void>): Case<unknown>[] {
  return suites.map((suite) => ({
    name: `${name} (${suite})`,
    level: suite === 'bookworm' ? level : 'full',
    play: () => play(suite),
  }));
}

export function inEachRelease(name: string, level: Level, play: (release: Release) => Promise<void>): Case<unknown>[] {
  return forEachSuite(name, level, (suite) => inRelease(suite, play));
}

function enterRelease(pid: string): Release {
  const runInside: Release['run'] = (argv, options) =>
    run(
      { file: 'nsenter', args: [`--target=${pid}`, ...namespaces, '--root', '--wd', ...argv] },
      { ...options, env: { ...environment, ...options?.env } },
    );
  const shell = async (script: string): Promise<string> => {
    const { code, stdout, stderr } = await runInside(['sh', '-ec', script]);
    if (code !== 0) throw new Error(`${script}: exit code ${code}\n${stdout}${stderr}`);
    return stdout;
  };
  return { root: `/proc/${pid}/root`, network: `/proc/${pid}/ns/net`, run: runInside, shell };
}
