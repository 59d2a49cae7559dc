// Runs scripts in the root filesystem of a Debian release, without a boot. Files, mounts and network end with each script.
import { mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { localExec } from '../../../../lib/host/processes/local.ts';
import type { Server } from '../../../harness/bootstrap/server.ts';
import { say, type Case } from '../../../harness/suite/case.ts';
import type { Level } from '../../../harness/suite/entry.ts';
import { ensureRootfs, suites } from '../../../harness/testbed/disks/rootfs.ts';

/** Runs a script with `set -eu`, and returns its output and its errors. Throws if the script fails. */
export type RunScript = (script: string) => Promise<string>;

// No systemd runs there, so systemctl only records its calls.
const enterScript = String.raw`mount -t tmpfs none "$2"; cd "$2"; mkdir upper work root
mount -t overlay -o "lowerdir=$1,upperdir=$2/upper,workdir=$2/work" none root
mount -t proc none root/proc; mount --rbind /dev root/dev; mount --rbind /sys root/sys; mount -t tmpfs none root/dev/shm
printf '#!/bin/sh\necho "$*" >>/systemctl.log\n' >root/bin/systemctl
mkdir -p root/run/systemd; cat >root/script
exec chroot root sh -eu /script 2>&1`;

/** Returns one case for each release. `level` is that of Debian 12; the others are in the full run. */
export function onEachDebian(name: string, level: Level, play: (run: RunScript) => Promise<void>): Case<Server>[] {
  return suites.map((suite) => ({
    name: `${name} (${suite})`,
    level: suite === 'bookworm' ? level : 'full',
    play: async ({ root }) => {
      const places = [await ensureRootfs(suite, say), mkdtempSync(join(root, 'debian-'))];
      await play(async (input) => {
        const argv = [
          'unshare',
          '--mount',
          '--net',
          '--pid',
          '--fork',
          'sh',
          '-euc',
          enterScript,
          'enter',
          ...places,
        ] as const;
        const { code, stdout, stderr } = await localExec({ argv, input });
        if (code !== 0) throw new Error(`exit code ${String(code)}\n${stdout}${stderr}`);
        return stdout;
      });
    },
  }));
}
