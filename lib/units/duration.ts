// Reads durations.

/** The milliseconds of each unit. A day has 24 hours, also when the clocks change. */
export const unitMs = {
  microseconds: 0.001,
  milliseconds: 1,
  seconds: 1000,
  minutes: 60_000,
  hours: 3_600_000,
  days: 86_400_000,
  weeks: 604_800_000,
} as const;

export type DurationUnit = keyof typeof unitMs;

const unitSpellings: readonly (readonly [DurationUnit, RegExp])[] = [
  ['microseconds', /^(us|usec|microseconds?)$/i],
  ['milliseconds', /^(ms|msec|milliseconds?)$/i],
  ['seconds', /^(s|secs?|seconds?)$/i],
  ['minutes', /^(m|mins?|minutes?)$/i],
  ['hours', /^(h|hrs?|hours?)$/i],
  ['days', /^(d|days?)$/i],
  ['weeks', /^(w|weeks?)$/i],
];

/**
 * Returns the milliseconds of a text such as `90s`, `1.5 hours`, `1h30min` or `PT2M`; undefined for any other text,
 * such as `90`.
 */
export function parseDuration(text: string): number | undefined {
  const bare = text.trim();
  const ms = /^P/i.test(bare) ? sumIsoParts(bare) : sumParts(bare.replace(/^\+/, ''));
  // Without the rounding, 1.1h would be 3960000.0000000005 ms.
  return ms <= Number.MAX_SAFE_INTEGER ? Number(ms.toFixed(3)) : undefined;
}

/** Returns a duration as a number of `unit`; undefined for any other text. A plain number counts in that unit. */
export function parseDurationIn(unit: DurationUnit, text: string): number | undefined {
  const ms = parseDuration(text);
  if (ms !== undefined) return ms / unitMs[unit];
  const count = text.trim() === '' ? NaN : Number(text);
  return Number.isFinite(count) && count >= 0 ? count : undefined;
}

/** Returns NaN unless the whole text consists of numbers with units. */
function sumParts(text: string): number {
  const parts = [...text.matchAll(/(\d+(?:\.\d+)?)\s*([a-z]+)\s*/giy)];
  if (text === '' || parts.map(([part]) => part).join('') !== text) return NaN;
  return parts.reduce((sum, [, count, word = '']) => {
    const [unit] = unitSpellings.find(([, spelling]) => spelling.test(word)) ?? [];
    return unit === undefined ? NaN : sum + Number(count) * unitMs[unit];
  }, 0);
}

const isoPattern =
  /^P(?!$)(?:(\d+)Y)?(?:(\d+)M)?(?:(\d+)W)?(?:(\d+)D)?(?:T(?!$)(?:(\d+)H)?(?:(\d+)M)?(?:(\d+(?:\.\d+)?)S)?)?$/i;
const { weeks, days, hours, minutes, seconds } = unitMs;
/** A year has 365 days and a month 30. */
const isoPartMs: readonly number[] = [365 * days, 30 * days, weeks, days, hours, minutes, seconds];

/** Returns NaN unless the text is a duration of ISO 8601. */
function sumIsoParts(text: string): number {
  const parts = isoPattern.exec(text.replace(',', '.'));
  return parts === null ? NaN : isoPartMs.reduce((sum, ms, n) => sum + ms * Number(parts[n + 1] ?? 0), 0);
}

/** Returns whole seconds in the largest unit that divides them, as a region file takes them: `90s`, `2min`, `1h`. */
export function formatWholeSeconds(seconds: number): string {
  const units = [
    ['d', unitMs.days],
    ['h', unitMs.hours],
    ['min', unitMs.minutes],
  ] as const;
  const [name, ms] = units.find(([, size]) => (seconds * 1000) % size === 0) ?? ['s', unitMs.seconds];
  return `${(seconds * 1000) / ms}${name}`;
}
