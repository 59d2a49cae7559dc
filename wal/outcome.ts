// Defines the result of a command on one WAL file: its exit code and its error message.
import { constants } from 'node:os';

/** The result of a command. `says`: a message of one line, if there is any. */
export type WalOutcome = { readonly code: number; readonly says?: string };

/** An expected error, whose message is written for an administrator. */
export class ExpectedError extends Error {
  override readonly name = 'Refusal';
}

const fileErrorTexts: Readonly<Record<string, string>> = {
  ENOSPC: 'the file system is full',
  EDQUOT: 'the quota is used up',
  ESTALE: 'the NFS file handle is stale, because the export was removed or recreated: mount it again',
  EROFS: 'the file system is mounted read-only',
  EIO: 'the disk or the NFS server reports an input/output error',
  EACCES: 'permission denied to this user',
  EPERM: 'the operation is not permitted to this user',
  ETIMEDOUT: 'the NFS server does not answer',
};

/** Returns the message of an error in one line. */
export function formatError(error: unknown): string {
  if (error instanceof ExpectedError) return error.message;
  const { path, syscall, message } = error as NodeJS.ErrnoException;
  const code = getErrorCode(error) ?? '';
  if (code === '') return `internal error: ${message.replaceAll('\n', ' ')}`;
  const where = path === undefined ? '' : ` ${path}`;
  return `${fileErrorTexts[code] ?? message} (${code}, ${syscall ?? ''}${where})`;
}

/** Returns the code of a file system error, such as ENOENT; undefined for other errors. */
export function getErrorCode(error: unknown): string | undefined {
  const { code, errno = 0 } = error as NodeJS.ErrnoException;
  // Node.js has no name for some errors of NFS, such as EDQUOT: the code is then "Unknown system error -122".
  if (code?.startsWith('Unknown system error') !== true) return code;
  return Object.entries(constants.errno).find(([, number]) => number === -errno)?.[0] ?? code;
}
