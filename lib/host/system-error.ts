// Describes errors of the operating system, such as a full or read-only disk. Such errors are faults of the host, never
// defects of cfha.
import { constants } from 'node:os';
import { getOwn } from '../own-property.ts';

const knownErrors: Readonly<Record<string, readonly [cause: string, remedy: string]>> = {
  ENOSPC: ['the file system is full', 'Free space or inodes: df -h, df -i'],
  EDQUOT: ['the quota is used up', 'Free space, or raise the quota'],
  EROFS: ['the file system is read-only', 'See dmesg, repair, remount'],
  EIO: ['the storage reports an input/output error', 'See dmesg'],
  EUCLEAN: ['the file system is damaged', 'See dmesg, and run fsck'],
  ESTALE: ['the NFS file handle is stale', 'Check the export, and mount it again'],
  EFBIG: ['the file is too large', 'Raise ulimit -f'],
  EACCES: ['permission denied to this user', 'Check the owner, the mode and SELinux'],
  EPERM: ['the operation is not permitted to this user', 'Check the owner, lsattr and SELinux'],
  EMFILE: ['the process has too many open files', 'Raise ulimit -n, or LimitNOFILE of the unit'],
  ENFILE: ['the host has too many open files', 'Raise fs.file-max'],
  ENOMEM: ['the host is out of memory', 'End other programs, or raise the memory limit'],
  EAGAIN: ['a resource is used up, such as the number of processes', 'Check ulimit -u, and TasksMax of the unit'],
  ETIMEDOUT: ['the other host or the NFS server does not answer', 'Check that host and the network'],
};

const errorNumbers = { ...constants.errno, EUCLEAN: 117 };

/** Returns the code of a file system error, such as ENOENT; undefined for other errors. */
export function getErrorCode(error: unknown): string | undefined {
  const { code, errno = 0 } = error as NodeJS.ErrnoException;
  // Node.js has no name for some errors, such as EDQUOT: the code is then UNKNOWN, or "Unknown system error -122".
  if (!/^unknown/i.test(code ?? '')) return code;
  return Object.entries(errorNumbers).find(([, number]) => number === -errno)?.[0] ?? code;
}

/** Returns the error of a system call: `error` itself, or its cause. */
function findSystemError(error: unknown): NodeJS.ErrnoException | undefined {
  if (typeof error !== 'object' || error === null) return undefined;
  if ('code' in error && ('syscall' in error || Object.hasOwn(errorNumbers, String(error.code))))
    return error as NodeJS.ErrnoException;
  return 'cause' in error ? findSystemError(error.cause) : undefined;
}

/** Returns the cause of a failed system call, with its code and its path. */
function describeSystemCause(error: NodeJS.ErrnoException): string {
  const code = getErrorCode(error) ?? '';
  const cause = getOwn(knownErrors, code)?.[0] ?? /^\w+: ([^,]+),/.exec(error.message)?.[1] ?? error.message;
  return `${cause} (${code}, ${[error.syscall, error.path].filter(Boolean).join(' ')})`;
}

/** Returns the cause, the path and the remedy; undefined if the error is not one of the operating system. */
export function describeSystemError(error: unknown): string | undefined {
  const found = findSystemError(error);
  if (found === undefined) return undefined;
  const remedy = getOwn(knownErrors, getErrorCode(found) ?? '')?.[1] ?? 'Repair that, and try again';
  return `${describeSystemCause(found)}. ${remedy}`;
}

/**
 * Returns the message of any error for an administrator. A network error and an error that wraps another keep their own
 * words.
 */
export function formatErrorMessage(error: unknown): string {
  const found = findSystemError(error);
  const isOfFile = found !== undefined && found === error && !('address' in found);
  return (
    (isOfFile ? describeSystemError(error) : undefined) ?? (error instanceof Error ? error.message : String(error))
  );
}

/** Returns the stack of an error, for the report of a defect. */
export function formatStack(error: unknown): string {
  return error instanceof Error ? (error.stack ?? error.message) : String(error);
}

/** Calls `work`, and adds `path` to its error. A system call on a file descriptor fails without a path. */
export function withErrorPath<T>(path: string, work: () => T): T {
  try {
    return work();
  } catch (error) {
    const found = findSystemError(error);
    if (found !== undefined) found.path ??= path;
    throw error;
  }
}

/** The codes of a path that does not exist. */
export const missingPathCodes = ['ENOENT', 'ENOTDIR'];

/** Returns undefined if `work` fails with one of these codes, and throws any other error again. */
export function unlessErrorIn<T>(codes: readonly string[], work: () => T): T | undefined {
  try {
    return work();
  } catch (error) {
    if (!codes.includes(getErrorCode(error) ?? '')) throw error;
    return undefined;
  }
}

/** For `catch`: turns a missing file into undefined, and throws any other error again. */
export function ignoreMissing(error: unknown): undefined {
  if (!missingPathCodes.includes(getErrorCode(error) ?? '')) throw error;
  return undefined;
}
