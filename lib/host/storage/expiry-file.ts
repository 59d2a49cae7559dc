// A file from which a shell script reads until when a statement holds, in the seconds of /proc/uptime. So the statement ends by itself if
// its writer dies or hangs.
import { constants, openSync, writeSync } from 'node:fs';
import { uptime } from 'node:os';
import { expectRootControlledPath } from '../files/as-owner.ts';

/**
 * Returns a function that lets the statement hold for some seconds from now, or ends it with 0. The function overwrites the open file in
 * place, so it needs neither root's rights nor free space.
 */
export function openExpiryFile(file: string): (seconds: number) => void {
  expectRootControlledPath(file);
  const handle = openSync(file, constants.O_WRONLY | constants.O_CREAT, 0o600);
  const holdFor = (seconds: number): void => {
    const line = `${String(seconds === 0 ? 0 : Math.ceil(uptime() + seconds)).padEnd(15)}\n`;
    if (writeSync(handle, line, 0) < line.length) throw new Error(`${file} was written only in part`);
  };
  holdFor(0);
  return holdFor;
}
