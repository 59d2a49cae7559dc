// Tests whether a moment lies in a window that recurs daily or weekly. Pure.
import { unitMs } from './duration.ts';
import { parseTimeZone } from './time-zone.ts';

export const weekdays = ['mon', 'tue', 'wed', 'thu', 'fri', 'sat', 'sun'] as const;

/** Such as `22:00-05:00`. Equal times mean 24 hours. */
export const hoursPattern = /^([01]\d|2[0-3]):[0-5]\d-([01]\d|2[0-3]):[0-5]\d$/;

/** `days`: the days on which the window opens; undefined means every day. */
export type TimeWindow = {
  readonly days?: readonly string[] | undefined;
  readonly hours: string;
  readonly time_zone: string;
};

/** `time`: such as `23:10`. The end of `hours` is excluded. */
export function isInHours(time: string, hours: string): boolean {
  const from = hours.slice(0, 5);
  const to = hours.slice(6);
  return from < to ? from <= time && time < to : from <= time || time < to;
}

/** A window that cannot be read is never open. */
export function isWindowOpen({ days = weekdays, hours, time_zone: zoneName }: TimeWindow, atMs: number): boolean {
  const zone = parseTimeZone(zoneName);
  if (zone === undefined || !hoursPattern.test(hours)) return false;
  const clockMs = atMs + zone(atMs);
  const time = new Date(clockMs).toISOString().slice(11, 16);
  const opening = new Date(time < hours.slice(0, 5) ? clockMs - unitMs.days : clockMs);
  return isInHours(time, hours) && days.some((day) => day === weekdays.at(opening.getUTCDay() - 1));
}

export function formatWindow({ days, hours, time_zone: zone }: TimeWindow): string {
  return `${days?.join(', ') ?? 'daily'} ${hours} ${zone}`;
}
