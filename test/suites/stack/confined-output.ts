// With SELinux, PostgreSQL's programs may write to pipes, but not to sockets. Here only the mark of SELinux exists, in
// a mount namespace.
import { expectEqual } from '../../harness/bootstrap/goals.ts';
import { must } from '../../harness/bootstrap/server.ts';
import type { Case } from '../../harness/suite/case.ts';

const markedHostScript = `mount -t tmpfs mark /sys/fs; mkdir /sys/fs/selinux; : >/sys/fs/selinux/enforce
cat >/sys/fs/pg_ctl; chmod 755 /sys/fs/pg_ctl; exec "$@"`;

// Like pg_ctl, the program leaves a process that keeps the output open.
const pgCtlScript = `#!/bin/sh
stat -L -c %F /proc/self/fd/1 /proc/self/fd/2; echo refused >&2
(while sleep 1; do printf ' '; done) &
exit 3`;

const caller = `import { createSpawnExec } from '${import.meta.resolve('../../../lib/host/processes/spawn.ts')}';
const { code, stdout, stderr } = await createSpawnExec()({ argv: ['runuser', '-u', 'nobody', '--', '/sys/fs/pg_ctl'] });
console.log(JSON.stringify([code, stdout.trim(), stderr]));`;

export const confinedOutputCase: Case<unknown> = {
  name: 'on a host with SELinux, pg_ctl writes to pipes, and cfha gets its output and exit code',
  level: 'full',
  play: async () => {
    const output = await must(
      ['unshare', '--mount', 'sh', '-ec', markedHostScript, 'host', process.execPath, '-e', caller],
      pgCtlScript,
    );
    expectEqual(JSON.parse(output), [3, 'fifo\nfifo', 'refused\n'], 'the result');
  },
};
