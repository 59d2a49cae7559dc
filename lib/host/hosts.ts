// The hosts on which a command of cfha runs programs: the nodes of a region, the hosts of a pair, or this host alone.
import { callWith, type CallOptions, type NodeCall } from './node-calls/call.ts';
import { OperationalError, type Argv, type Exec, type Result, type Command } from './processes/exec.ts';
import { sshFailureCode } from './ssh/ssh.ts';

export type HostCommand = Command & {
  /** The command runs beside the others of its run. Otherwise a run's commands on one node wait for each other. */
  readonly isBeside?: boolean;
};

export type Hosts = {
  readonly names: readonly string[];
  /** Runs a command on the host with this name. */
  readonly run: (name: string, command: HostCommand) => Promise<Result>;
};

/** Makes a node call on a host, and returns its answer. Throws `OperationalError` if the call or the connection fails. */
export function callNode<Request, Answer>(
  { run }: Pick<Hosts, 'run'>,
  { on, ...options }: CallOptions & Readonly<{ on: string }>,
  call: NodeCall<Request, Answer>,
  request: NoInfer<Request>,
): Promise<Answer> {
  return callWith((command) => run(on, command), call, request, options);
}

/** Runs a shell script on a node. The script is passed on standard input, so it can be long and ps does not show it. */
export function runScript({ run }: Hosts, node: string, { text, seconds = 120 }: ScriptInput): Promise<Result> {
  return run(node, { argv: ['sh', '-s'], input: text, timeoutMs: seconds * 1000 });
}

type ScriptInput = { readonly text: string; readonly seconds?: number };

/** Returns why the ssh connection failed; undefined if the command itself has ended, with any exit code. */
export function findConnectionError({ code, stderr, failure }: Result): string | undefined {
  if (code !== sshFailureCode && code !== undefined) return undefined;
  return findLastLine(stderr) ?? failure ?? 'the connection was closed';
}

/** Returns what a program prints, whatever its exit code. */
export type ReadOutput = (argv: Argv) => Promise<string>;

/** The reader throws `OperationalError` if the connection fails, or if a program does not end in time. */
export function createOutputReader(exec: Exec, seconds: number): ReadOutput {
  return async (argv) => {
    const result = await exec({ argv, timeoutMs: seconds * 1000 });
    const problem = result.failure ?? findConnectionError(result);
    if (problem !== undefined) throw new OperationalError(problem);
    return result.stdout;
  };
}

/** Returns the last line of a text; undefined if the text is empty. */
export function findLastLine(text: string): string | undefined {
  const last = text.trim().split('\n').at(-1)?.trim() ?? '';
  return last === '' ? undefined : last;
}
