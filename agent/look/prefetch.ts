// Reads the output of the CIB query that the agent's start script (the launcher, meta/launcher.ts) has started. The
// query runs while the agent's executable is loading.
import { fstatSync } from 'node:fs';
import { Socket } from 'node:net';
import type { Result } from '../../lib/host/processes/exec.ts';
import { killChild } from '../../lib/host/processes/processes.ts';
import { prefetchVariableName } from '../../meta/launcher.ts';
import type { Environment } from '../invocation.ts';

export type PrefetchedCib = {
  /**
   * Returns the output of cibadmin; undefined if the output is incomplete or cibadmin takes longer than `timeoutMs`.
   * The caller must then query the CIB.
   */
  readonly read: (timeoutMs: number) => Promise<Result | undefined>;
  /** Ends the cibadmin process. */
  readonly discard: () => void;
};

/** Returns the CIB query that the launcher has started; undefined if there is none. */
export function findPrefetchedCib(environment: Environment): PrefetchedCib | undefined {
  const [, fd, pid] = /^(\d{1,9}) (\d{1,9})$/.exec(environment[prefetchVariableName] ?? '') ?? [];
  if (fd === undefined || pid === undefined || !isPipe(Number(fd))) return undefined;
  const drop = () => killChild(Number(pid));
  return { discard: drop, read: (timeoutMs) => readCibFromPipe(Number(fd), { timeoutMs, drop }) };
}

function isPipe(fd: number): boolean {
  try {
    const found = fstatSync(fd);
    return found.isFIFO() || found.isSocket();
  } catch {
    return false;
  }
}

type CibReadLimit = { readonly timeoutMs: number; readonly drop: () => void };

function readCibFromPipe(fd: number, { timeoutMs, drop }: CibReadLimit): Promise<Result | undefined> {
  return new Promise((resolve) => {
    let stdout = '';
    const pipe = new Socket({ fd, readable: true, writable: false });
    const timer = setTimeout(() => {
      drop();
      pipe.destroy();
    }, timeoutMs);
    pipe.setEncoding('utf8').on('data', (text: string) => (stdout += text));
    pipe.on('error', () => undefined); // 'close' follows
    pipe.on('close', () => {
      clearTimeout(timer);
      // The exit code of cibadmin is unknown here. The closing tag proves that the output is complete.
      resolve(stdout.trimEnd().endsWith('</cib>') ? { code: 0, stdout, stderr: '' } : undefined);
    });
  });
}
