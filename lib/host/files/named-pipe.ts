// Creates named pipes, through which a shell script exchanges messages with a running cfha service. The script needs
// only shell builtins for that, and starts no process.
// https://man7.org/linux/man-pages/man7/fifo.7.html
import { constants, openSync, rmSync } from 'node:fs';
import { Socket } from 'node:net';
import { OperationalError, type Exec } from '../processes/exec.ts';
import { expectRootControlledPath } from './as-owner.ts';

/**
 * Replaces a file by a named pipe that only its owner can use, and returns the reading or the writing end. The pipe is
 * opened for both reading and writing, so it stays usable even when no script has it open. Reads and writes never
 * block. Throws if mkfifo fails, and if other users than root can change the directory.
 */
export async function createNamedPipe(file: string, end: 'read' | 'write', exec: Exec): Promise<Socket> {
  expectRootControlledPath(file);
  rmSync(file, { force: true });
  const { code, stderr } = await exec({ argv: ['mkfifo', '--mode=600', '--', file], timeoutMs: 10_000 });
  if (code !== 0) throw new OperationalError(`the pipe ${file} was not created: ${stderr}`);
  const fd = openSync(file, constants.O_RDWR | constants.O_NONBLOCK);
  return new Socket({ fd, readable: end === 'read', writable: end === 'write' });
}
