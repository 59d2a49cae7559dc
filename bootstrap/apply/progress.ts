// Reports that a long command still runs, so that an administrator can tell work from a hang.
import { cleanLine } from '../../lib/host/foreign-text.ts';

const firstPauseSeconds = 5;
const longestPauseSeconds = 60;

/** Returns the result of `work`. Until then, calls `report` with the elapsed seconds: after 5, 10, 20, 40 and 80 s, then once a minute. */
export function reportWhileRunning<T>(work: Promise<T>, report: (seconds: number) => void): Promise<T> {
  let timer: NodeJS.Timeout;
  const scheduleReport = (elapsed: number): void => {
    const pause = Math.min(Math.max(elapsed, firstPauseSeconds), longestPauseSeconds);
    timer = setTimeout(() => {
      report(elapsed + pause);
      scheduleReport(elapsed + pause);
    }, pause * 1000);
  };
  scheduleReport(0);
  return work.finally(() => clearTimeout(timer));
}

/** Returns a function that takes a program's output in parts, and calls `show` with each complete line that is not empty. */
export function splitIntoLines(show: (line: string) => void): (text: string) => void {
  let unfinished = '';
  return (text) => {
    const lines = (unfinished + text).split(/[\r\n]/);
    unfinished = cleanLine(lines.pop() ?? '');
    for (const line of lines) if (line.trim() !== '') show(cleanLine(line));
  };
}
