// A file from which a shell script reads until when a statement holds, in the seconds of /proc/uptime. So the statement
// ends by itself if its writer dies or hangs.
import { constants, openSync, writeSync } from 'node:fs';
import { uptime } from 'node:os';
import { expectRootControlledPath } from '../files/as-owner.ts';

/**
 * Returns a function that overwrites the file's one line in place, so it needs neither root's rights nor free space.
 */
export function openLineInPlace(file: string, width: number): (text: string) => void {
  expectRootControlledPath(file);
  const handle = openSync(file, constants.O_WRONLY | constants.O_CREAT, 0o600);
  return (text) => {
    const line = `${text.padEnd(width)}\n`;
    if (writeSync(handle, line, 0) < line.length) throw new Error(`${file} was written only in part`);
  };
}

/** Returns a function that lets the statement hold for some seconds from now, or ends it with 0. */
export function openExpiryFile(file: string): (seconds: number) => void {
  const write = openLineInPlace(file, 15);
  const holdFor = (seconds: number): void => write(String(seconds === 0 ? 0 : Math.ceil(uptime() + seconds)));
  holdFor(0);
  return holdFor;
}
