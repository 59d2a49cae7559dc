// Runs each script of a case in a fresh copy of a Debian release.
import { buildCallCommand, type NodeCall } from '../../../../lib/host/node-calls/call.ts';
import { resolveOwnCall } from '../../../../lib/host/node-calls/own-program.ts';
import { buildEnvArgv, formatCommandLine, quoted } from '../../../../lib/host/processes/shell.ts';
import { forEachSuite, inRelease } from '../../../harness/platforms/in-release.ts';
import type { Case } from '../../../harness/suite/case.ts';
import type { Level } from '../../../harness/suite/entry.ts';

/** Runs a script with `set -eu`, and returns its output and its errors. Throws if the script fails. */
type RunScript = (script: string) => Promise<string>;

// No systemd runs there, so systemctl only records its calls.
const enterScript = String.raw`printf '#!/bin/sh\necho "$*" >>/systemctl.log\n' >/bin/systemctl
mkdir -p /run/systemd; mount -t sysfs -o ro sysfs /sys; cat >/script
exec sh -eu /script 2>&1`;

/** Returns a line of a script that makes a node call, without its answer. */
export function formatCallLine<Request, Answer>(call: NodeCall<Request, Answer>, request: NoInfer<Request>): string {
  const command = resolveOwnCall(buildCallCommand(call, request));
  return `printf %s ${quoted(command.input)} | ${formatCommandLine(buildEnvArgv(command))} >/dev/null`;
}

export function onEachDebian(name: string, level: Level, play: (run: RunScript) => Promise<void>): Case<unknown>[] {
  return forEachSuite(name, level, (suite) =>
    play(async (input) => {
      const { code, stdout, stderr } = await inRelease(suite, ({ run }) => run(['sh', '-ec', enterScript], { input }));
      if (code !== 0) throw new Error(`exit code ${code}\n${stdout}${stderr}`);
      return stdout;
    }),
  );
}
