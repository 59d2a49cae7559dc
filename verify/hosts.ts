// The hosts on which `cfha verify` runs commands: all nodes over ssh, or this node alone.
import type { Result } from '../lib/host/processes/exec.ts';
import { OperationalError } from '../lib/host/processes/exec.ts';
import { localExec, type CommandWithInputFile } from '../lib/host/processes/local.ts';
import { localNameArgv } from '../lib/pacemaker/attributes.ts';

export type ReachableHosts = {
  readonly names: readonly string[];
  readonly run: (node: string, command: CommandWithInputFile) => Promise<Result>;
};

/** Returns a list of hosts that contains only this host. Throws `OperationalError` if this host is not a node of a running cluster. */
export async function createLocalHosts(): Promise<ReachableHosts> {
  const { code, stdout } = await localExec({ argv: localNameArgv, timeoutMs: 10_000 });
  const name = stdout.trim();
  if (code !== 0 || name === '')
    throw new OperationalError(
      'no cluster runs on this machine, or this user cannot query it: pass the region file as an argument, or run cfha as root on a node',
    );
  return { names: [name], run: (_, command) => localExec(command) };
}

/** Runs a shell script on a node. The script is passed on standard input, so it can be long and ps does not show it. */
export function runScript(
  { run }: ReachableHosts,
  node: string,
  { text, seconds = 120 }: ScriptInput,
): Promise<Result> {
  return run(node, { argv: ['sh', '-s'], input: text, timeoutMs: seconds * 1000 });
}

type ScriptInput = { readonly text: string; readonly seconds?: number };
