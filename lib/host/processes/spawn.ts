// Runs programs on this host for the agent, with node:child_process alone. Loading execa would take 20 ms, which is as
// much as all other work of a monitor action (docs/decisions/0003). cfha uses local.ts for most other programs.
import { spawn, type ChildProcess, type ChildProcessByStdio } from 'node:child_process';
import type { Readable, Writable } from 'node:stream';
import { limits } from '../../limits.ts';
import { needsPipes, throughPipesArgv } from '../isolation/confined-output.ts';
import { startWithoutTerminal } from '../isolation/own-session.ts';
import { resolveOwnCall } from '../node-calls/own-program.ts';
import { refuseServerProgramAsRoot } from './server-programs.ts';
import { describeOutputExcess, programPath, type Command, type Exec, type Result } from './exec.ts';
import { findProcess, listDescendants, sendSignal } from './processes.ts';
import { watchProgress } from './progress.ts';
import { cleanOutputEnd } from '../foreign-text.ts';
import { describeSystemError, getErrorCode } from '../system-error.ts';
import { encodeLosslessly } from '../files/lossless-text.ts';

/**
 * Returns an Exec for this host. The programs get PATH, LC_ALL and the variables that `env` returns. `env` is called
 * again for each program.
 */
export function createSpawnExec(env: () => Readonly<Record<string, string>> = () => ({})): Exec {
  return (command) => runCommand(command, env(), startWithoutTerminal);
}

/**
 * Runs a long-running program that must not outlive this process. The program and its children get SIGINT when `signal`
 * is aborted, or when this process dies. The same happens when they have neither read nor written for `stallHours`; the
 * result is then `timed out`. timeout(1), which has no time limit here, passes the signal to the whole process group.
 * That matters for pg_basebackup: if only its main process got the signal, its child would stream WAL for ever. The
 * program has its own session, without the administrator's terminal.
 */
export async function runTiedToProcess(command: Command, signal: AbortSignal, stallHours: number): Promise<Result> {
  refuseServerProgramAsRoot(command);
  signal.throwIfAborted();
  const tie = ['setpriv', '--pdeathsig=INT', 'timeout', '--signal=INT', '--kill-after=1h', '0'] as const;
  const stalled = new AbortController();
  const result = await runCommand({ ...command, argv: [...tie, ...command.argv] }, {}, (start) => {
    const child = start(true);
    if (child.pid === undefined) return child;
    const interrupt = () => void child.kill('SIGINT');
    const endWatch = watchProgress(child.pid, stallHours * 3_600_000, () => stalled.abort());
    for (const one of [signal, stalled.signal]) one.addEventListener('abort', interrupt);
    child.on('exit', () => {
      endWatch();
      signal.removeEventListener('abort', interrupt);
    });
    return child;
  });
  return stalled.signal.aborted ? { ...result, code: undefined, failure: 'timed out' } : result;
}

export type StreamedCommand = Command &
  Readonly<{
    /** An open file as the standard input, in place of `input`. */
    inputHandle?: number;
    /** Receives the bytes of the standard output, which the result then lacks. */
    onOutput?: (chunk: Buffer) => void;
    /** Sends SIGTERM to the program and its descendants. */
    signal?: AbortSignal | undefined;
  }>;

/** Runs a program on this host whose input or output is large, or no text. */
export function runStreamed(command: StreamedCommand): Promise<Result> {
  return runCommand(command, {}, (start) => {
    const child = startWithoutTerminal(start);
    const { pid } = child;
    if (pid === undefined) return child;
    const end = (): void => {
      const own = findProcess(pid);
      for (const one of own === undefined ? [] : listDescendants(own)) sendSignal(one, 'SIGTERM');
      child.kill();
    };
    if (command.signal?.aborted === true) end();
    command.signal?.addEventListener('abort', end);
    return child.on('exit', () => command.signal?.removeEventListener('abort', end));
  });
}

type Child = ChildProcessByStdio<Writable | null, Readable, Readable>;

/** Starts a program by `start`, and decides whether it gets its own session. */
type Launcher = (start: (detached: boolean) => Child) => Child;

function runCommand(given: StreamedCommand, env: Readonly<Record<string, string>>, launch: Launcher): Promise<Result> {
  const command = resolveOwnCall(given);
  refuseServerProgramAsRoot(command);
  const isPiped = needsPipes(command.argv);
  const [program, ...args] = isPiped ? throughPipesArgv(command.argv) : command.argv;
  const options = {
    env: { PATH: programPath, LC_ALL: 'C', ...env, ...command.env },
    cwd: command.cwd ?? '/',
    ...command.as,
  };
  return new Promise<Result>((resolve, reject) => {
    // If the command has no input, no pipe is created for stdin, which saves one millisecond in a monitor action.
    const child = launch((detached) => {
      const input = command.inputHandle ?? (command.input === undefined ? 'ignore' : 'pipe');
      return spawn(program, args, { ...options, detached, stdio: [input, 'pipe', 'pipe'] }) as Child;
    });
    child.on('error', reject);
    if (child.pid === undefined) return; // the error follows, and the pipes may be missing
    const out = { stdout: '', stderr: '' };
    const most = command.maxOutputChars ?? limits.programOutput.max;
    let timedOut = false;
    const timer =
      command.timeoutMs === undefined
        ? undefined
        : setTimeout(() => {
            timedOut = true;
            child.kill('SIGKILL');
          }, command.timeoutMs);
    const collect = (name: 'stdout' | 'stderr') =>
      child[name].setEncoding('utf8').on('data', (text: string) => {
        if (out[name].length < most) out[name] += text;
        else child.kill('SIGKILL');
        if (name === 'stderr') command.onErrorOutput?.(text);
      });
    if (command.onOutput === undefined) collect('stdout');
    else child.stdout.on('data', command.onOutput);
    collect('stderr');
    // A program may end without reading its input. The resulting write error is ignored, because the exit code shows
    // whether the program failed.
    child.stdin?.on('error', () => undefined);
    child.stdin?.end(encodeLosslessly(command.input ?? ''));
    const end = (rest: Pick<Result, 'code' | 'failure'>) => {
      clearTimeout(timer);
      resolve({ stdout: out.stdout, stderr: cleanOutputEnd(out.stderr), ...rest });
    };
    // The code waits for 'exit' and not for 'close', because a server that pg_ctl has started keeps the pipes open.
    child.on('exit', (code: number | null) => {
      void waitForOutput(child, isPiped || command.onOutput !== undefined).then(() => {
        child.stdout.destroy();
        child.stderr.destroy();
        end(
          code === null || isOutputTooLong(out, most)
            ? {
                code: undefined,
                failure: isOutputTooLong(out, most) ? describeOutputExcess(most) : timedOut ? 'timed out' : 'killed',
              }
            : { code },
        );
      });
    });
  }).catch(describeFailedStart);
}

/** A host without free memory, processes or file descriptors cannot start a program that is installed. */
function describeFailedStart(error: unknown): Result {
  const cause = describeSystemError(error);
  if (cause === undefined) throw error;
  const isMissing = ['ENOENT', 'EACCES'].includes(getErrorCode(error) ?? '');
  return { code: undefined, failure: isMissing ? 'not found' : `not started: ${cause}`, stdout: '', stderr: '' };
}

const isOutputTooLong = ({ stdout, stderr }: { stdout: string; stderr: string }, most: number): boolean =>
  Math.max(stdout.length, stderr.length) >= most;

/** How long output may take through `throughPipesArgv`. Only a server that keeps the pipes open uses up this time. */
const maxPipeDelayMs = 2000;

/**
 * Waits until the output of an ended program has been read. If several programs exit together, Node reports all exits
 * in one turn of the event loop, but reads only the first program's pipes. Node reads the other pipes in the next turn,
 * so this function waits for two setImmediate callbacks.
 * https://nodejs.org/en/learn/asynchronous-work/event-loop-timers-and-nexttick
 */
function waitForOutput(child: ChildProcess, isPiped: boolean): Promise<void> {
  return new Promise((resolve) => {
    const finish = (): void => void setImmediate(() => setImmediate(resolve));
    if (!isPiped) return finish();
    child.on('close', finish);
    setTimeout(finish, maxPipeDelayMs).unref();
  });
}
