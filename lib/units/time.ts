// Reads points in time. Date.parse() alone would not do: it drops microseconds, reads 30 February as a day in March,
// and guesses when the clocks change.
import { parseDuration, unitMs } from './duration.ts';
import { formatOffset, hostZone, listMoments, parseTimeZone, type TimeZone } from './time-zone.ts';

/** `atMs`: whole milliseconds since 1970. `micros`: the microseconds after them. */
export type Moment = Readonly<{ atMs: number; micros: number }>;
export type ParsedTime = Moment | Readonly<{ problem: string }>;

export type TimeContext = Readonly<{
  nowMs: number;
  /** On which side of the present a bare duration lies, and a time without a date. */
  toward: 'past' | 'future';
  /** The zone of a time that names none; by default, that of this host. */
  zone?: TimeZone;
}>;

export const unknownForm: ParsedTime = {
  problem:
    'expected a time such as "2026-12-19 14:30", "2026-12-19 14:30:05+01" or 14:30, or a duration with its unit, such as 90min',
};

/** Returns the moment that a text names, or why it names none. docs/reference/values.md lists the forms. */
export function parseTime(text: string, context: TimeContext): ParsedTime {
  const words = text.trim().replaceAll(/\s+/g, ' ');
  const distanceMs = parseDistance(words, context);
  const time =
    distanceMs === undefined ? parseClockTime(words, context) : addMicros(context.nowMs + Math.round(distanceMs), 0);
  if ('problem' in time) return time;
  const year = new Date(time.atMs).getUTCFullYear();
  return year >= 0 && year <= 9999 ? time : { problem: 'the year is outside 0000 to 9999' };
}

function addMicros(ms: number, micros: number): Moment {
  return { atMs: ms + Math.floor(micros / 1000), micros: micros % 1000 };
}

/**
 * Returns the milliseconds from the present to `now`, `10 minutes ago`, `in 2h` or `2h`; undefined for any other text.
 */
function parseDistance(text: string, { toward }: TimeContext): number | undefined {
  if (/^now$/i.test(text)) return 0;
  const ahead = /^(?:in |\+)(.+)$/i.exec(text)?.[1];
  if (ahead !== undefined) return parseDuration(ahead);
  const duration = text.replace(/ ago$/i, '');
  const ms = parseDuration(duration);
  if (ms === undefined) return undefined;
  return duration !== text || toward === 'past' ? -ms : ms;
}

const clockTimePattern =
  /^(?!$)(?:(\d{4}-\d\d-\d\d|yesterday|today|tomorrow)(?:[ T](?=\d)|$))?(?:(\d\d?:\d\d(?::\d\d(?:[.,]\d{1,9})?)?) ?([a-z+-][\w/:+-]*)?)?$/i;

function parseClockTime(text: string, context: TimeContext): ParsedTime {
  const parts = clockTimePattern.exec(text);
  if (parts === null) return unknownForm;
  const [, day, time = '00:00', zoneName] = parts;
  const zone = zoneName === undefined ? (context.zone ?? hostZone) : parseTimeZone(zoneName);
  if (zone === undefined)
    return {
      problem:
        'the time zone is unknown or ambiguous. Write UTC, an offset such as +01:00, or a name such as Europe/Berlin',
    };
  const micros = parseTimeOfDay(time);
  if (micros === undefined) return { problem: `no day has the time ${time}` };
  return placeTimeOfDay(addMicros(0, micros), day, { ...context, zone });
}

/**
 * Returns the microseconds since midnight. As in PostgreSQL, 24:00 is the end of a day, and further decimals are
 * rounded.
 */
function parseTimeOfDay(text: string): number | undefined {
  const [hours = 0, minutes = 0, seconds = 0] = text.replace(',', '.').split(':').map(Number);
  const micros = (hours * 60 + minutes) * 60e6 + Math.round(seconds * 1e6);
  return minutes < 60 && seconds < 60 && micros <= unitMs.days * 1000 ? micros : undefined;
}

/** `time`: counted from midnight. */
function placeTimeOfDay(time: Moment, day: string | undefined, context: Required<TimeContext>): ParsedTime {
  const midnightMs = day === undefined ? findNearestDay(time.atMs, context) : parseDay(day, context);
  if (midnightMs === undefined) return { problem: `the date ${day ?? ''} does not exist` };
  const clockMs = midnightMs + time.atMs;
  const shown = new Date(clockMs).toISOString().slice(0, 16).replace('T', ' ');
  const [first, second] = listMoments(clockMs, context.zone);
  if (first === undefined)
    return { problem: `${shown} does not exist in that time zone, because the clocks are set forward` };
  if (second === undefined) return { atMs: first, micros: time.micros };
  const remedy = `Write ${formatOffset(clockMs - first)} after the time for the first, or ${formatOffset(clockMs - second)} for the second`;
  return { problem: `${shown} is ambiguous: it occurs twice, because the clocks are set back. ${remedy}` };
}

/** Returns the present day. Like all days here, it is the moment at which that date begins in UTC. */
function findToday({ nowMs, zone }: Required<TimeContext>): number {
  return Math.floor((nowMs + zone(nowMs)) / unitMs.days) * unitMs.days;
}

function parseDay(day: string, context: Required<TimeContext>): number | undefined {
  const index = ['yesterday', 'today', 'tomorrow'].indexOf(day.toLowerCase());
  if (index >= 0) return findToday(context) + (index - 1) * unitMs.days;
  const midnightMs = Date.parse(day);
  return !Number.isNaN(midnightMs) && new Date(midnightMs).toISOString().startsWith(day) ? midnightMs : undefined;
}

/** Returns the day on which the clocks show a time next, or have shown it last. */
function findNearestDay(timeMs: number, context: Required<TimeContext>): number {
  const { nowMs, toward, zone } = context;
  const today = findToday(context);
  // The moment by the present offset stands in for a time that the clocks skip today.
  const moments = [...listMoments(today + timeMs, zone), today + timeMs - zone(nowMs)];
  if (toward === 'future') return moments.some((atMs) => atMs > nowMs) ? today : today + unitMs.days;
  return moments.some((atMs) => atMs <= nowMs) ? today : today - unitMs.days;
}
