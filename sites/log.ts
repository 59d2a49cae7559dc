// Writes the log of a command or a job. Path and line format are those of the scripts in the reference architecture.
import { appendToLog } from '../lib/host/files/open-file.ts';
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

export function createJobLog(job: Job, out: (text: string) => void): LogSink {
  const file = createFileLog(findScriptName(job));
  return (line) => {
    file(line);
    out(formatLogLine(line, new Date()));
  };
}
