// Formats log lines like Red Hat's `pgsql-*` scripts, which cfha replaces, because administrators and their tools
// search for this format.
import { cleanLine } from '../../lib/host/foreign-text.ts';
import type { LogLine } from './facts.ts';

const months = ['Jan', 'Feb', 'Mar', 'Apr', 'May', 'Jun', 'Jul', 'Aug', 'Sep', 'Oct', 'Nov', 'Dec'];
const padTwoDigits = (n: number): string => String(n).padStart(2, '0');

/** Returns a log line, such as `Jul 24 11:11:01 INFO: db1 is down`. */
export function formatLogLine([level, text]: LogLine, now: Date): string {
  const day = `${months[now.getMonth()]} ${padTwoDigits(now.getDate())}`;
  return `${day} ${padTwoDigits(now.getHours())}:${padTwoDigits(now.getMinutes())}:${padTwoDigits(now.getSeconds())} ${level}: ${cleanLine(text, 2000)}\n`;
}
