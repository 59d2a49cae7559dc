// Reads time zones, and finds the moments at which the clocks of a zone show a given time.
import { unitMs } from './duration.ts';

/** Returns by how many milliseconds the clocks of the zone are ahead of UTC at a moment. */
export type TimeZone = (atMs: number) => number;

export const utc: TimeZone = () => 0;
export const hostZone: TimeZone = (atMs) => -new Date(atMs).getTimezoneOffset() * unitMs.minutes;

/**
 * Returns the zone of a text such as `UTC`, `+01`, `-0330` or `Europe/Berlin`; undefined for any other text. That
 * includes `CST`, which names several zones, and `UTC+1`, which PostgreSQL reads as one hour behind UTC.
 */
export function parseTimeZone(text: string): TimeZone | undefined {
  if (/^(Z|UTC|GMT)$/i.test(text)) return utc;
  if (text.includes('/')) return findNamedZone(text);
  const offsetMs = parseOffset(text);
  return offsetMs === undefined ? undefined : () => offsetMs;
}

function parseOffset(text: string): number | undefined {
  const [, sign, hours, minutes = 0, seconds = 0] =
    /^([+-])([01]?\d|2[0-3])(?::?([0-5]\d)(?::([0-5]\d))?)?$/.exec(text) ?? [];
  const ms = Number(hours) * unitMs.hours + Number(minutes) * unitMs.minutes + Number(seconds) * unitMs.seconds;
  if (sign === undefined) return undefined;
  return sign === '-' ? -ms : ms;
}

/** Returns an offset from UTC such as `+02:00`. */
export function formatOffset(ms: number): string {
  return `${ms < 0 ? '-' : '+'}${new Date(Math.abs(ms)).toISOString().slice(11, 16)}`;
}

function findNamedZone(timeZone: string): TimeZone | undefined {
  try {
    const format = new Intl.DateTimeFormat('en', { timeZone, timeZoneName: 'longOffset' });
    // The formatted text ends in `GMT+02:00`, or in `GMT` alone.
    return (atMs) => parseOffset(format.format(atMs).replace(/^.*GMT/, '')) ?? 0;
  } catch (error) {
    if (error instanceof RangeError) return undefined;
    throw error;
  }
}

/**
 * Returns the moments at which the clocks of a zone show a time, the earlier one first. There are none if the clocks
 * skip that time, and two if they are set back over it. `clockMs`: the moment at which clocks in UTC show the time.
 */
export function listMoments(clockMs: number, zone: TimeZone): readonly number[] {
  const offsets = new Set([zone(clockMs - unitMs.days), zone(clockMs + unitMs.days)]);
  return [...offsets].map((offset) => clockMs - offset).filter((atMs) => atMs + zone(atMs) === clockMs);
}
