// Parses the duration and the reason of `cfha pause`, and the time of `cfha switchover --at`.
import { formatLocalTime } from './status/pause-text.ts';

const unitMs: Readonly<Record<string, number>> = { s: 1000, m: 60_000, h: 3_600_000, d: 86_400_000 };
const minPauseMs = 10_000;
const maxPauseMs = 7 * 86_400_000;

/** Returns a duration in milliseconds; undefined if the text is not a duration from 10 s to 7 d. */
export function parsePauseDuration(text: string): number | undefined {
  const [, count, unit = ''] = /^(\d{1,6})(s|m|h|d)$/.exec(text) ?? [];
  const ms = Number(count) * (unitMs[unit] ?? NaN);
  return ms >= minPauseMs && ms <= maxPauseMs ? ms : undefined;
}

const maxReasonChars = 200;

/** True for one line of printable text with at most 200 characters. */
export function isValidReason(text: string): boolean {
  return text.trim() !== '' && text.length <= maxReasonChars && !/[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/u.test(text);
}

const dayMs = 86_400_000;
const maxScheduleAheadMs = 30 * dayMs;
const startTimePattern = /^(?:(\d{4}-\d\d-\d\d)[ T])?((?:[01]\d|2[0-3]):[0-5]\d(?::[0-5]\d)?)( UTC|Z)?$/;

/**
 * Parses `02:00` (its next occurrence), `2026-12-19 02:00` or `2026-12-19 02:00:30 UTC`. Without UTC, the time zone is this host's. Returns
 * milliseconds since 1970; undefined if the text is not a time within the next 30 days.
 */
export function parseStartTime(text: string, now: number): number | undefined {
  const [, date, time = '', utc] = startTimePattern.exec(text) ?? [];
  const dayAt = (at: number) => (utc === undefined ? formatLocalTime(at) : new Date(at).toISOString()).slice(0, 10);
  // Without a date, today and tomorrow are tried. The steps are half a day, because a step of 24 hours could skip or repeat a date when
  // daylight saving time changes.
  const days =
    date === undefined ? [0, 0.5, 1, 1.5].map((later) => dayAt(now + later * dayMs)) : [date].filter(isCalendarDate);
  const times = days.map((day) => Date.parse(`${day}T${time}${utc === undefined ? '' : 'Z'}`));
  return times.find((at) => at > now && at <= now + maxScheduleAheadMs);
}

/** False for a date that does not exist, such as 30 February. */
function isCalendarDate(day: string): boolean {
  const at = Date.parse(`${day}T00:00Z`);
  return !Number.isNaN(at) && new Date(at).toISOString().startsWith(day);
}
