// Tells a command whether it can touch some directories without hanging. A child process tries it, because a process
// cannot exit while one of its own threads waits for a disk.
import { spawn } from 'node:child_process';
import type { User } from '../identity.ts';
import { startWithoutTerminal } from '../isolation/own-session.ts';
import { programPath } from '../processes/exec.ts';
import { findProcess, readProcessState } from '../processes/processes.ts';

export const hangLimitMs = 2000;

/**
 * The checks whose child still exists, by their directories. A service so leaves one waiting child, however often it
 * asks.
 */
const unfinished = new Map<string, Promise<boolean>>();

/**
 * `write` changes the directories' access times. `read` changes nothing, and misses a disk on which only writes hang.
 */
const accessArgvs = { write: ['touch', '-a', '--no-create'], read: ['stat', '--file-system'] } as const;
export type DiskAccess = keyof typeof accessArgvs;

/** Returns true if an access to the directories hangs. An access that fails has not hung. */
export function isAnyDirectoryHanging(
  paths: readonly string[],
  { uid, gid }: User,
  access: DiskAccess = 'write',
): Promise<boolean> {
  const [program, ...options] = accessArgvs[access];
  const key = [access, ...paths].join('\0');
  const check =
    unfinished.get(key) ??
    new Promise<boolean>((resolve) => {
      const child = startWithoutTerminal((detached) =>
        spawn(program, [...options, '--', ...paths], {
          detached,
          stdio: 'ignore',
          cwd: '/',
          env: { PATH: programPath },
          ...(process.geteuid?.() === 0 && { uid, gid }),
        }),
      );
      const timer = setInterval(() => {
        if (!isBlocked(child.pid)) return;
        clearInterval(timer);
        child.unref();
        resolve(true);
      }, hangLimitMs);
      const end = (): void => {
        clearInterval(timer);
        unfinished.delete(key);
        resolve(false);
      };
      child.on('exit', end).on('error', end);
    });
  unfinished.set(key, check);
  return check;
}

/** A process that only waits for a processor has the state R. */
function isBlocked(pid = 0): boolean {
  const found = findProcess(pid);
  return found !== undefined && ['D', 'S'].includes(readProcessState(found) ?? '');
}
