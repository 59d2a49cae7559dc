// Reads the lines of pacemaker.log, whose times have no year and no time zone.
import { extname } from 'node:path';
import type { ReadOutput } from '../host/hosts.ts';
import type { Argv } from '../host/processes/exec.ts';

const printers = new Map<string, Argv>([
  ['.gz', ['gzip', '-dc']],
  ['.xz', ['xz', '-dc']],
]);

/** Returns the commands that print the logs which have changed since that time, the newest first. */
export async function listClusterLogs(read: ReadOutput, sinceSeconds: number): Promise<readonly Argv[]> {
  const tests = ['-maxdepth', '1', '-type', 'f', '-name', 'pacemaker.log*', '-newermt', `@${sinceSeconds}`];
  const found = await read(['find', '/var/log/pacemaker', ...tests, '-printf', '%T@ %p\\n']);
  return [...found.matchAll(/^([\d.]+) (.+)$/gm)]
    .toSorted(([, one], [, other]) => Number(other) - Number(one))
    .map(([, , file = '']) => [...(printers.get(extname(file)) ?? ['cat']), file]);
}

export type ClusterLogLine = {
  /** The time in ms since 1970, on the clock of the node that wrote the line. */
  readonly atMs: number;
  /** The program without `pacemaker-`, such as `controld`. */
  readonly program: string;
  readonly text: string;
};

/**
 * The present time of a node, and its time zone: a name such as `Europe/Berlin`, and the present offset from UTC in
 * minutes.
 */
export type NodeClock = { readonly nowMs: number; readonly zone: string; readonly offsetMinutes: number };

/**
 * Matches a line such as `Dec 24 13:00:14.602 db2 pacemaker-fenced    [65] (finalize_op) 	notice: text`. Only some versions of libqb print
 * the milliseconds.
 */
const linePattern =
  /^([A-Z][a-z]{2}) +(\d{1,2}) (\d\d):(\d\d):(\d\d)(?:\.(\d{3})\d*)? \S+ (?:pacemaker-)?(\w+) *\[\d+\] (?:\(\w+\) *)?\s*\w+: (.*)$/;

const months = ['Jan', 'Feb', 'Mar', 'Apr', 'May', 'Jun', 'Jul', 'Aug', 'Sep', 'Oct', 'Nov', 'Dec'];

const dayMs = 86_400_000;

/**
 * Parses the lines of pacemaker.log, and skips lines in another format. A timestamp has no year, so the function
 * assumes the latest year in which the time is at most one day after `clock.nowMs`.
 */
export function parseClusterLog(text: string, clock: NodeClock): readonly ClusterLogLine[] {
  const offsetAt = createUtcOffsetFinder(clock);
  const latestMs = clock.nowMs + dayMs;
  const nextYear = new Date(clock.nowMs).getUTCFullYear() + 1;
  return text.split('\n').flatMap((line) => {
    const found = linePattern.exec(line);
    if (found === null) return [];
    const part = (n: number): string => found[n] ?? '';
    const [day, hour, minute, second, millisecond] = [2, 3, 4, 5, 6].map((n) => Number(part(n)));
    const times = [nextYear, nextYear - 1, nextYear - 2].map((year) => {
      const local = Date.UTC(year, months.indexOf(part(1)), day, hour, minute, second, millisecond);
      return local - offsetAt(local) * 60_000;
    });
    const atMs = times.find((ms) => ms <= latestMs);
    return atMs === undefined ? [] : [{ atMs, program: part(7), text: part(8) }];
  });
}

/**
 * Returns a function that finds the offset from UTC at a local time, in minutes. The offset changes with daylight
 * saving time.
 */
function createUtcOffsetFinder({ zone, offsetMinutes }: NodeClock): (localMs: number) => number {
  const format = createZoneFormat(zone);
  if (format === undefined) return () => offsetMinutes;
  const known = new Map<number, number>();
  return (localMs) => {
    const hour = Math.floor(localMs / 3_600_000);
    return known.getOrInsertComputed(hour, () => readOffset(format, localMs - offsetMinutes * 60_000));
  };
}

function createZoneFormat(timeZone: string): Intl.DateTimeFormat | undefined {
  try {
    return new Intl.DateTimeFormat('en', { timeZone, timeZoneName: 'longOffset' });
  } catch {
    return undefined; // this host does not recognise the time zone
  }
}

/**
 * Returns the zone's offset from UTC at a time, in minutes. `format` prints the offset as `GMT+01:00`, or as `GMT`
 * alone.
 */
function readOffset(format: Intl.DateTimeFormat, ms: number): number {
  const name = format.formatToParts(ms).find(({ type }) => type === 'timeZoneName')?.value ?? '';
  const [, sign = '+', hours = '0', minutes = '0'] = /([+-])(\d\d):(\d\d)/.exec(name) ?? [];
  return (Number(hours) * 60 + Number(minutes)) * (sign === '-' ? -1 : 1);
}
