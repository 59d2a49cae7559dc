// First steps that must fail: each prints one sentence, ends with exit code 2, and changes no file of the machine.
import { once } from 'node:events';
import { createServer, type AddressInfo } from 'node:net';
import { say, type Case } from '../../harness/suite/case.ts';
import { must, run } from '../../harness/testbed/processes.ts';
import type { Testbed } from '../../harness/testbed/testbed.ts';
import { expect } from '../../harness/waiting.ts';
import { asUser, createMachine, type Machine } from '../../harness/platforms/bare-machine.ts';

type Obstacle = Readonly<{
  name: string;
  /** A script that changes the machine's files first. */
  preparation?: string;
  /** The text before each command. `$silent` is the port of a server that accepts connections and never answers. */
  prefix?: string;
  commands: readonly string[];
  sentence: RegExp;
}>;

const withTestbed = ['scripts/demo', 'scripts/test'];
const all = [...withTestbed, 'scripts/test --fast'];

const obstacles: readonly Obstacle[] = [
  { name: 'no root', prefix: asUser, commands: withTestbed, sentence: /needs root: .* sudo/ },
  {
    name: 'no root and no sudo',
    preparation: 'SUDO_FORCE_REMOVE=yes dpkg --purge sudo',
    prefix: asUser,
    commands: ['scripts/test --fast'],
    sentence: /no sudo: as root, run apt-get install \w/,
  },
  {
    name: 'no root after a build by root',
    preparation: 'mkdir dist',
    prefix: asUser,
    commands: ['scripts/test --fast'],
    sentence: /cannot write to \S+\/dist: /,
  },
  { name: 'no apt', preparation: 'dpkg --purge --force-all apt', commands: all, sentence: /has no apt/ },
  {
    name: 'a proxy of apt that refuses connections',
    preparation: `echo 'Acquire::http::Proxy "http://user:secret@127.0.0.1:1/";' >/etc/apt/apt.conf.d/99proxy`,
    commands: all,
    sentence: /^The proxy 127\.0\.0\.1:1 does not answer/,
  },
  {
    name: 'a proxy of npm that never answers',
    prefix: 'https_proxy=http://127.0.0.1:$silent',
    commands: ['scripts/demo'],
    sentence: /^The proxy 127\.0\.0\.1:\d+ does not answer/,
  },
  {
    name: 'too little disk',
    prefix: 'mount -t tmpfs -o size=300m tmpfs /var/cache;',
    commands: all,
    sentence: /\/var\/cache has only 300 MB free/,
  },
  {
    name: 'an old kernel',
    prefix: 'setarch --uname-2.6',
    commands: withTestbed,
    sentence: /^Linux 2\.6\S+ is too old/,
  },
  {
    name: 'a container without namespaces',
    prefix: 'setpriv --bounding-set=-sys_admin',
    commands: withTestbed,
    sentence: /forbids new namespaces/,
  },
  {
    name: 'a container with read-only control groups',
    prefix: 'mount -o remount,bind,ro /sys/fs/cgroup;',
    commands: withTestbed,
    sentence: /no writable cgroup2/,
  },
];

const listFiles = async ({ root }: Machine): Promise<readonly string[]> =>
  (await must('find', [root, '-printf', '/%P changed at %C@\n'])).split('\n');

async function expectRefusal(machine: Machine, script: string, sentence: RegExp): Promise<void> {
  const before = new Set(await listFiles(machine));
  // The time limit ends a script that was not refused.
  const { code, stdout, stderr } = await run(machine.command(script), { timeoutMs: 120_000 });
  const output = stdout + stderr;
  say(`     ${output.trim()}`);
  expect(code === 2, `${script}: exit code ${code}`);
  expect(sentence.test(output), `${script}: the output does not match ${sentence.source}`);
  expect(!/\n.|\. /.test(output), `${script}: more than one sentence`);
  const changed = (await listFiles(machine)).filter((file) => !before.has(file));
  expect(changed.length === 0, `${script}: ${changed.slice(0, 10).join(', ')}`);
}

async function provoke(machine: Machine, { preparation = '', prefix = '', commands, sentence }: Obstacle) {
  const { file, args } = machine.command(preparation);
  await must(file, args);
  const silent = createServer((socket) => socket.resume()).listen(0, '127.0.0.1');
  try {
    await once(silent, 'listening');
    const { port } = silent.address() as AddressInfo;
    for (const command of commands) await expectRefusal(machine, `silent=${port}; ${prefix} ${command}`, sentence);
  } finally {
    silent.close();
  }
}

export const firstSteps = obstacles.map((obstacle): Case<Testbed> => ({
  name: `refused in one sentence: ${obstacle.name}`,
  level: 'full',
  play: async ({ layout }) => provoke(await createMachine(layout, 'bookworm'), obstacle),
}));
