// Writes the log of a command or a job. The jobs, such as `cfha sites check-start`, replace Red Hat's `pgsql-*`
// failover scripts. The jobs use the same log paths and line format, so that existing monitoring still works.
import { monotonicMs } from '../lib/host/clock.ts';
import { appendToLog } from '../lib/host/files/open-file.ts';
import { createFile } from '../lib/host/files/disk.ts';
import { logFolder, findScriptName, type Job } from './paths.ts';
import type { LogLine } from './rules/facts.ts';
import { formatLogLine } from './rules/log-line.ts';

export type LogSink = (line: LogLine) => void;

/** Returns a function that appends lines to /var/log/NAME.log. The function ignores write errors. */
export function createFileLog(name: string, folder = logFolder): LogSink {
  return (line) => {
    try {
      appendToLog(`${folder}/${name}.log`, formatLogLine(line, new Date()));
    } catch {
      // the caller also prints the line to the terminal, so a failed write does not lose it
    }
  };
}

/** Returns a log that writes each line to the job's file in /var/log, and to `out`. */
export function createJobLog(job: Job, out: (text: string) => void): LogSink {
  const file = createFileLog(findScriptName(job));
  return (line) => {
    file(line);
    out(formatLogLine(line, new Date()));
  };
}

/**
 * Creates the missing log files of the three `check-*` jobs. Every user can read them, because monitoring rarely runs
 * as root.
 */
export function createCheckJobLogs(): void {
  for (const job of ['check-start', 'check-access', 'check-promote'] as const)
    createFile(`${logFolder}/${findScriptName(job)}.log`, '', { uid: 0, gid: 0, mode: 0o644 });
}

/**
 * A log for the service `cfha sites watch`. That service calls `beginLook` before each check of both sites. `write`
 * takes a group of lines, and writes or suppresses the group as a whole.
 */
export type LookLog = { readonly beginLook: () => void; readonly write: (lines: readonly LogLine[]) => void };

/**
 * The time after which unchanged lines are logged again. The value is just under a minute, so that checks every 60 s
 * are all logged.
 */
const repeatAfterMs = 55_000;

/**
 * Returns a log that writes new lines at once. Lines that are the same as in the previous check are repeated once a
 * minute. Red Hat's cron job `pgsql-standby-check-promote`, which cfha replaces, wrote to this log every minute.
 * Existing monitoring may therefore treat a silent log as a failure.
 */
export function createLookLog(sink: LogSink, now = monotonicMs): LookLog {
  let previous = new Map<string, number>();
  let current = new Map<string, number>();
  return {
    beginLook: () => {
      [previous, current] = [current, new Map<string, number>()];
    },
    write: (lines) => {
      const key = JSON.stringify(lines);
      const writtenMs = previous.get(key) ?? -Infinity;
      const isDue = now() - writtenMs >= repeatAfterMs;
      current.set(key, isDue ? now() : writtenMs);
      if (isDue) lines.forEach(sink);
    },
  };
}

/** Returns a log function that skips lines of the level DEBUG, and any line that equals the previous line. */
export function skipRepeatedLines(log: (line: LogLine) => void): (line: LogLine) => void {
  let last = '';
  return (line) => {
    if (line[0] === 'DEBUG' || line[1] === last) return;
    last = line[1];
    log(line);
  };
}
