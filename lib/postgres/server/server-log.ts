// Finds the reason of a failed start in the server's log. Call these functions as the service user, not as root, because that user can put
// symbolic links into the log's directory.
import { readdirSync, statSync } from 'node:fs';
import { readFirstLine, readTail } from '../../host/files/bounded-read.ts';
import { cleanLine } from '../../host/foreign-text.ts';

/** Returns the newest log file: the file in the agent's parameter `logfile`, or a file of the logging collector. */
function findNewestLog(logfile: string, data: string): string | undefined {
  const age = (file: string) => {
    try {
      const entry = statSync(file);
      return entry.isFile() ? entry.mtimeMs : undefined;
    } catch {
      return undefined;
    }
  };
  const dated = [logfile, ...listLogs(`${data}/log`), ...listAbsoluteCollectorLog(data)].flatMap((file) => {
    const time = age(file);
    return time === undefined ? [] : [{ file, time }];
  });
  return dated.sort((a, b) => b.time - a.time)[0]?.file;
}

/** Returns the logging collector's latest file if log_directory is an absolute path. The server records that file in current_logfiles. */
function listAbsoluteCollectorLog(data: string): readonly string[] {
  return /^stderr (\/.+)$/.exec(readFirstLine(`${data}/current_logfiles`, 4096) ?? '')?.slice(1) ?? [];
}

function listLogs(directory: string): readonly string[] {
  try {
    return readdirSync(directory).map((name) => `${directory}/${name}`);
  } catch {
    return [];
  }
}

/** Returns the last errors of the log in one line. Without a log, returns advice on how to enable the log. */
export function readLastErrors(logfile: string, data: string): string {
  const file = findNewestLog(logfile, data);
  if (file === undefined)
    return `(no log: ${logfile} is not a regular file; set the parameter logfile to see the reason)`;
  const lines = readLogEnd(file).trimEnd().split('\n');
  const errors = lines.filter((line) => /FATAL|PANIC|ERROR|HINT|DETAIL|could not|invalid/.test(line));
  return (errors.length > 0 ? errors : lines)
    .slice(-3)
    .map((line) => cleanLine(removeLogPrefix(line), 200))
    .join(' | ');
}

/**
 * Removes the timestamp and pid from a log line, because the line becomes part of the agent's exit reason, which Pacemaker truncates to 127
 * bytes. A line that is not in English is returned unchanged.
 */
function removeLogPrefix(line: string): string {
  return line.replace(/^.*?(?=\b(?:FATAL|PANIC|ERROR|HINT|DETAIL): )/, '');
}

/**
 * Returns the directories of the CREATE TABLESPACE records that the server has tried to replay, according to the last part of its log.
 * PostgreSQL writes the matched lines in English in every locale.
 */
export function readTablespaceDirectories(logfile: string, data: string): readonly string[] {
  const file = findNewestLog(logfile, data);
  const all = file === undefined ? [] : [...readLogEnd(file).matchAll(/ Tablespace\/CREATE: \d+ "(\/[^"\n]*)"$/gm)];
  return [...new Set(all.map(([, directory = '']) => directory))];
}

/** Returns the last 64 KiB of a log file, because the whole file can be large. */
function readLogEnd(file: string): string {
  return readTail(file, 64 * 1024) ?? '';
}
