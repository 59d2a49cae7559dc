// Runs each script of a case in a fresh copy of a Debian release.
import { buildCallCommand, type NodeCall } from '../../../../lib/host/node-calls/call.ts';
import { formatCommandLine, quoted } from '../../../../lib/host/processes/shell.ts';
import { copyFileSync } from 'node:fs';
import { findOwnExecutable } from '../../../../lib/host/processes/own-executable.ts';
import { executablePath } from '../../../../meta/executable-path.ts';
import { forEachSuite, inRelease } from '../../../harness/platforms/in-release.ts';
import type { Case } from '../../../harness/suite/case.ts';
import type { Level } from '../../../harness/suite/entry.ts';
import { withInstalledCfha } from '../../../harness/bootstrap/look.ts';

/** Runs a script with `set -eu`, and returns its output and its errors. Throws if the script fails. */
type RunScript = (script: string) => Promise<string>;

// No systemd runs there, so systemctl only records its calls. systemd-analyze of Debian 11 needs control groups.
const enterScript = String.raw`printf '#!/bin/sh\necho "$*" >>/systemctl.log\n' >/bin/systemctl
mkdir -p /run/systemd; mount -t sysfs -o ro sysfs /sys; cat >/script
exec unshare --cgroup sh -ec 'mount -t cgroup2 -o ro none /sys/fs/cgroup; exec sh -eu /script' 2>&1`;

/** Returns a line of a script that makes a node call, and prints its answer. */
export function formatAnsweringLine<Request, Answer>(
  call: NodeCall<Request, Answer>,
  request: NoInfer<Request>,
  user?: string,
): string {
  const { argv, input } = buildCallCommand(call, request, user);
  return `printf %s ${quoted(input)} | ${formatCommandLine(withInstalledCfha(argv))}`;
}

export const formatCallLine: typeof formatAnsweringLine = (call, request, user) =>
  `${formatAnsweringLine(call, request, user)} >/dev/null`;

export function onEachDebian(name: string, level: Level, play: (run: RunScript) => Promise<void>): Case<unknown>[] {
  return forEachSuite(name, level, (suite) =>
    play(async (input) => {
      const { code, stdout, stderr } = await inRelease(suite, ({ root, run }) => {
        copyFileSync(findOwnExecutable() ?? '', root + executablePath);
        return run(['sh', '-ec', enterScript], { input });
      });
      if (code !== 0) throw new Error(`exit code ${code}\n${stdout}${stderr}`);
      return stdout;
    }),
  );
}
