// Splits the progress that a long command reports into lines.
import { cleanLine } from '../../lib/host/foreign-text.ts';

/**
 * Returns a function that takes a program's output in parts, and calls `show` with each complete line that is not
 * empty.
 */
export function splitIntoLines(show: (line: string) => void): (text: string) => void {
  let unfinished = '';
  return (text) => {
    const lines = (unfinished + text).split(/[\r\n]/);
    unfinished = cleanLine(lines.pop() ?? '');
    for (const line of lines) if (line.trim() !== '') show(cleanLine(line));
  };
}
