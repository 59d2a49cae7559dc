// Reads the part of the server's log that belongs to one attempt. Call these functions as the service user, not as
// root, because that user can put symbolic links into the log's directory.
import { statSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { readOrUndefined, readFileSize, readFirstLine, readTail } from '../../host/files/bounded-read.ts';
import { listDirectory } from '../../host/files/disk.ts';

/** `logfile`: the server's standard error. `data`: the data directory. */
export type LogPlace = { readonly logfile: string; readonly data: string };

/** The size of each log file before an attempt. */
export type LogMark = ReadonlyMap<string, number>;

/** The log can be large, and refused clients can write many lines after the cause of a failure. */
const maxReadBytes = 1024 * 1024;

export function markLog(place: LogPlace): LogMark {
  return new Map(listLogFiles(place).map((file) => [file, readFileSize(file) ?? 0]));
}

/** Returns the lines that were written after the mark. */
export function readLogSince(mark: LogMark, place: LogPlace): readonly string[] {
  return listLogFiles(place).flatMap((file) => {
    const before = mark.get(file) ?? 0;
    const now = readFileSize(file) ?? 0;
    // A rotation has truncated a file that is smaller than before.
    return readLastLines(file, now < before ? now : now - before);
  });
}

/** Every start logs the server's version, which is not translated. */
const startPattern = /PostgreSQL \d+\S* .*compiled by /;

/** Returns the lines since the server's last start, for a caller that has no mark. */
export function readLogOfLastRun(place: LogPlace): readonly string[] {
  const file = listLogFiles(place).at(-1);
  // The agent writes standby.signal before a start. If the log is older, that start has ended before it could log.
  const isOld = file === undefined || readChangeTime(file) < readChangeTime(`${place.data}/standby.signal`);
  const lines = isOld ? [] : readLastLines(file, maxReadBytes);
  return lines.slice(lines.findLastIndex((line) => startPattern.test(line)) + 1);
}

function readLastLines(file: string, bytes: number): readonly string[] {
  return (readTail(file, Math.min(bytes, maxReadBytes)) ?? '').split('\n').filter(Boolean);
}

/** Returns `logfile` and the text files of the logging collector, the oldest first. */
function listLogFiles({ logfile, data }: LogPlace): readonly string[] {
  const current = /^stderr (.+)$/.exec(readFirstLine(`${data}/current_logfiles`, 4096) ?? '')?.[1];
  // A directory outside the data may have the logs of other servers too.
  const directory = current === undefined || current.startsWith('/') ? 'log' : dirname(current);
  const collected = [current ?? [], listDirectory(resolve(data, directory)).map((name) => `${directory}/${name}`)]
    .flat()
    .filter((file) => !/\.(?:csv|json|gz)$/.test(file))
    .map((file) => resolve(data, file));
  return [...new Set([logfile, ...collected])]
    .map((file) => ({ file, time: readChangeTime(file) }))
    .filter(({ time }) => time > 0)
    .toSorted((a, b) => a.time - b.time)
    .map(({ file }) => file);
}

/** Returns 0 unless the path is a regular file. */
function readChangeTime(file: string): number {
  const entry = readOrUndefined(() => statSync(file));
  return entry?.isFile() === true ? entry.mtimeMs : 0;
}
