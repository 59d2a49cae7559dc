// Locks a root-owned file with flock(2). The kernel releases the lock when the process ends, for any reason. Node.js
// has no flock, so this process passes an open file to the program flock of util-linux. The lock belongs to the open
// file, and remains with this process after flock has ended. https://man7.org/linux/man-pages/man2/flock.2.html
import { closeSync, constants, fchmodSync, fstatSync, ftruncateSync, openSync, statSync, writeSync } from 'node:fs';
import { dirname } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import * as z from 'zod';
import { parseJson } from '../../json.ts';
import { monotonicMs } from '../clock.ts';
import { formatErrorMessage } from '../system-error.ts';
import { readTextIfSmall } from './bounded-read.ts';
import { makeDirectory } from './disk.ts';
import { OperationalError } from '../processes/exec.ts';
import { localExec } from '../processes/spawn.ts';
import { cleanLine } from '../foreign-text.ts';
import { getOwnIdentity } from '../identity.ts';
import { findProcess, getOwnPid } from '../processes/processes.ts';
import { expectRootControlledPath } from './as-owner.ts';

/**
 * `release` releases the lock. `holder` describes the other process that holds the lock (command, pid and time), for a
 * message.
 */
export type LockResult = { readonly release: () => void } | { readonly holder: string };

/** The exit code of flock if another process holds the lock. Every other non-zero exit code is an error. */
const lockConflictCode = 75;
/**
 * The maximum number of attempts to lock. An attempt is repeated if the file was removed or replaced between opening
 * and locking.
 */
const maxLockAttempts = 10;

/**
 * Takes a lock without waiting, and records `command` as its holder. Throws `OperationalError` if the file cannot be
 * locked.
 */
export async function takeFileLock(file: string, command: string): Promise<LockResult> {
  for (let tries = 0; tries < maxLockAttempts; tries++) {
    const handle = openLockFile(file);
    const taken = await runFlock(handle).catch((error: unknown) => {
      closeSync(handle);
      throw error;
    });
    if (taken && pathLeadsToHandle(file, handle)) {
      writeLockHolder(handle, command);
      return { release: () => closeSync(handle) };
    }
    closeSync(handle);
    if (!taken) return { holder: readLockHolder(file) };
  }
  throw new OperationalError(`another program removes ${file} repeatedly: find it and stop it`);
}

/** Like `takeFileLock`, but waits up to `ms` for another holder. */
export async function waitForFileLock(file: string, command: string, ms: number): Promise<LockResult> {
  for (const endMs = monotonicMs() + ms; ; await sleep(50)) {
    const lock = await takeFileLock(file, command);
    if ('release' in lock || monotonicMs() > endMs) return lock;
  }
}

/**
 * Opens the lock file. Every user who can open a file can lock it, and that lock would block cfha. Therefore only root
 * may open the lock file and change its directory.
 */
function openLockFile(file: string): number {
  try {
    expectRootControlledPath(file);
    makeDirectory(dirname(file), { uid: 0, gid: 0, mode: 0o755 });
    const handle = openSync(
      file,
      constants.O_RDWR | constants.O_CREAT | constants.O_NOFOLLOW | constants.O_NONBLOCK,
      0o600,
    );
    const found = fstatSync(handle);
    if (!found.isFile() || found.uid !== getOwnIdentity().uid || found.nlink !== 1) {
      closeSync(handle);
      throw new Error('the lock file is not a regular file of this user');
    }
    fchmodSync(handle, 0o600);
    return handle;
  } catch (error) {
    throw new OperationalError(`the lock ${file} cannot be opened: ${formatErrorMessage(error)}`);
  }
}

/** Locks an open file. Returns false if another process holds the lock. */
async function runFlock(inputHandle: number): Promise<boolean> {
  const argv = ['flock', '--exclusive', '--nonblock', '--conflict-exit-code', String(lockConflictCode), '0'] as const;
  const { code, failure } = await localExec({ argv, inputHandle });
  if (code === 0 || code === lockConflictCode) return code === 0;
  throw new OperationalError(`flock: ${failure ?? `exit code ${String(code)}`}`);
}

/**
 * Returns true if the path still leads to the open file. A lock on a removed file has no effect, because the next
 * process creates a new file.
 */
function pathLeadsToHandle(file: string, handle: number): boolean {
  const named = statSync(file, { throwIfNoEntry: false });
  const held = fstatSync(handle);
  return named?.ino === held.ino && named.dev === held.dev;
}

const lockHolderSchema = z.object({
  pid: z.number().int(),
  startTicks: z.string(),
  command: z.string(),
  since: z.string(),
});
const maxHolderBytes = 4096;

function writeLockHolder(handle: number, command: string): void {
  const pid = getOwnPid();
  const startTicks = findProcess(pid)?.startTicks ?? '';
  ftruncateSync(handle);
  writeSync(handle, `${JSON.stringify({ pid, startTicks, command, since: new Date().toISOString() })}\n`, 0);
}

/**
 * Describes the process that holds the lock. Shortly after the lock was taken, the file may be empty or still name the
 * previous holder.
 */
function readLockHolder(file: string): string {
  const said = lockHolderSchema.safeParse(parseJson(readTextIfSmall(file, maxHolderBytes))).data;
  if (said === undefined || findProcess(said.pid)?.startTicks !== said.startTicks) return 'another process';
  return `${cleanLine(said.command, 200)} (pid ${said.pid}, since ${cleanLine(said.since, 30)})`;
}
