// A node call reaches a host that lacks this build, and leaves nothing there. The host is a mount namespace of this one.
import { deepEqual, match, rejects } from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { callWith } from '../../../lib/host/node-calls/call.ts';
import { addNodeCalls } from '../../../lib/host/node-calls/remote-program.ts';
import type { Argv, Exec } from '../../../lib/host/processes/exec.ts';
import { localExec } from '../../../lib/host/processes/spawn.ts';
import { startLockHolder, type LockHolder } from '../../../lib/host/processes/long-running.ts';
import { fileSystemCall } from '../../../lib/node/facts/file-system.ts';
import type { Rig } from '../../harness/agent/side.ts';
import { root } from '../../harness/checkout.ts';
import type { Case } from '../../harness/suite/case.ts';
import { expect } from '../../harness/waiting.ts';

type Host = Readonly<{ exec: Exec; holders: readonly LockHolder[]; shell: (script: string) => string }>;

const emptyFolders = (options: string, ...folders: readonly string[]): string =>
  folders.map((folder) => `mount -t tmpfs -o ${options} none ${folder}`).join('; ');

/** `setUp` runs in the host's mount namespace, whose /usr/sbin is empty. */
async function withHost(setUp: string, work: (host: Host) => Promise<void>): Promise<void> {
  const script = `exec 8<"$0"; ${emptyFolders('exec', '/var/tmp', '/run', '/usr/sbin')}; ${setUp}; echo $$; echo held; exec cat`;
  const space = await startLockHolder(['unshare', '--mount', 'sh', '-ec', script, join(root, 'dist/cfha')]);
  expect('release' in space, `no mount namespace: ${JSON.stringify(space)}`);
  const enter = (argv: Argv): Argv => ['nsenter', '--mount', `--target=${parseInt(space.readOutput())}`, ...argv];
  const holders: LockHolder[] = [];
  const exec = addNodeCalls('db1', {
    exec: (command) => localExec({ ...command, argv: enter(command.argv) }),
    hold: async (argv) => {
      const holder = await startLockHolder(enter(argv));
      if ('release' in holder) holders.push(holder);
      return holder;
    },
  });
  const shell = (text: string): string => execFileSync('env', enter(['sh', '-c', text]), { encoding: 'utf8' });
  try {
    await work({ exec, holders, shell });
  } finally {
    await Promise.all([...holders, space].map(({ release }) => release()));
  }
}

const measure = async ({ exec }: Host): Promise<string> =>
  (await callWith(exec, fileSystemCall, { path: '/run' })).kind;

async function copyAndVanish(host: Host): Promise<void> {
  deepEqual(await Promise.all([measure(host), measure(host)]), ['tmpfs', 'tmpfs']);
  deepEqual([host.holders.length, host.shell('ls -A /var/tmp /run /usr/sbin | grep -c cfha || true')], [1, '0\n']);
  match(host.holders[0]?.readOutput() ?? '', /^\/run\/cfha\.\w+ \(deleted\)$/m);
  // As after a reboot of the node.
  await host.holders[0]?.release();
  deepEqual([await measure(host), host.holders.length], ['tmpfs', 2]);
}

const install = 'install -m 755 /proc/self/fd/8 /usr/sbin/cfha';
const countCopies = (count: number) => async (host: Host) =>
  deepEqual([await measure(host), host.holders.length], ['tmpfs', count]);

const hosts: readonly (readonly [name: string, setUp: string, work: (host: Host) => Promise<void>])[] = [
  ['a bare host with noexec gets one copy, which has no name', emptyFolders('noexec', '/var/tmp'), copyAndVanish],
  ['the installed cfha of this build answers', install, countCopies(0)],
  ['root does not run an installed cfha of another owner', `${install}; chown 1 /usr/sbin/cfha`, countCopies(1)],
  [
    'a host with a release before 1.3.0 says so',
    `echo 'echo "cfha 1.2.0 (commit 0a1b)"; exit 2' >/usr/sbin/cfha; chmod 755 /usr/sbin/cfha`,
    (host) => rejects(measure(host), /db1: the installed cfha 1\.2\.0 .* is too old.*Install cfha 1\.3\.0 first/),
  ],
  [
    'a host without room says so',
    emptyFolders('size=1m', '/var/tmp', '/run', '/tmp', '/usr/sbin'),
    (host) => rejects(measure(host), /cfha cannot run on db1: none of \/var\/tmp.* has [\d.]+ MB of room/),
  ],
  [
    'a host of another architecture says so',
    "printf '#!/bin/sh\\necho s390x\\n' >/usr/sbin/uname; chmod +x /usr/sbin/uname",
    (host) => rejects(measure(host), /its processor is s390x, not \w+\. Run the command on a node/),
  ],
];

export const nodeCallCases: readonly Case<Rig>[] = hosts.map(([name, setUp, work]) => ({
  name: `node calls: ${name}`,
  level: 'release',
  play: () => withHost(setUp, work),
}));
