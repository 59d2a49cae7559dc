// Waits for a host aloud, and tells a slow host from one that does not answer.
import { findConnectionError, type Hosts } from '../host/hosts.ts';
import type { Command, Result } from '../host/processes/exec.ts';
import type { Output } from '../host/terminal.ts';

/** `timeout`: the seconds of `--timeout`. `err` gets the lines about the wait. */
export type Patience = Readonly<{ timeout?: number | undefined; err?: Output['err'] | undefined }>;

const reminderSeconds = { first: 5, further: 15 } as const;

/** Returns the result of the work. While that takes long, prints what is awaited. */
export async function waitAloud<T>(work: Promise<T>, what: string, { err }: Patience): Promise<T> {
  const remind = (seconds: number): void => {
    err?.(`cfha: still waiting for ${what} (${seconds} s)\n`);
    timer = setTimeout(remind, reminderSeconds.further * 1000, seconds + reminderSeconds.further).unref();
  };
  let timer = setTimeout(remind, reminderSeconds.first * 1000, reminderSeconds.first).unref();
  return work.finally(() => clearTimeout(timer));
}

export const describeSlowness = (sign: string, limitMs: number): string =>
  `slow: ${sign}, but the status takes more than ${limitMs / 1000} s; --timeout waits longer`;

type AskedHost = Pick<Hosts, 'run'> & Readonly<{ host: string }>;

/** Runs a command that prints a status. After half of the time, a second login shows whether the host is only slow. */
export async function askPatiently(
  { run, host }: AskedHost,
  command: Command & Readonly<{ timeoutMs: number }>,
  patience: Patience,
): Promise<Result | Readonly<{ slow: string }>> {
  const timeoutMs = patience.timeout === undefined ? command.timeoutMs : patience.timeout * 1000;
  const logins: Promise<Result>[] = [];
  const timer = setTimeout(() => logins.push(run(host, { argv: ['true'], timeoutMs: timeoutMs / 2 })), timeoutMs / 2);
  const result = await waitAloud(run(host, { ...command, timeoutMs }), host, patience).finally(() =>
    clearTimeout(timer),
  );
  if (result.failure !== 'timed out') return result;
  const isReached = (await Promise.all(logins)).some((login) => findConnectionError(login) === undefined);
  return isReached ? { slow: describeSlowness('ssh works', timeoutMs) } : result;
}
