// Checks the duration and the reason of `cfha pause`, and the times of `cfha switchover --at` and
// `cfha history --since`.
import { describeCharacter } from '../host/files/saved-text.ts';
import { formatLimit, limits } from '../limits.ts';
import { parseDuration, unitMs } from './duration.ts';
import { parseTime, type ParsedTime } from './time.ts';

const minPauseSeconds = 10;

export const expectedPauseText = `a duration with its unit, from ${minPauseSeconds} seconds to ${formatLimit(limits.pause)}, such as 90s, 30min, 2h or 1d`;

/** Returns the length of a pause in milliseconds; undefined unless the text is what `expectedPauseText` says. */
export function parsePauseDuration(text: string): number | undefined {
  const ms = parseDuration(text) ?? 0;
  return ms >= minPauseSeconds * unitMs.seconds && ms <= limits.pause.max * unitMs.days ? Math.round(ms) : undefined;
}

/** Returns why a text cannot be the reason of a pause; undefined for one short line of visible characters. */
export function findReasonProblem(text: string): string | undefined {
  const characters = Array.from(text);
  if (characters.length > limits.pauseReason.max)
    return `has ${characters.length} characters, and the limit is ${formatLimit(limits.pauseReason)}`;
  if (/[\n\r]/.test(text)) return 'has a line break, and must be one line';
  const index = characters.findIndex((character) => /[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/u.test(character));
  const hidden = characters[index];
  return hidden === undefined ? undefined : `has ${describeCharacter(hidden)} at position ${index + 1}: remove it`;
}

/**
 * Returns the time of a scheduled switchover, rounded up to a whole second, because the CIB and the timer store no
 * less.
 */
export function parseStartTime(text: string, nowMs: number): ParsedTime {
  const time = parseTime(text, { nowMs, toward: 'future' });
  if ('problem' in time) return time;
  if (time.atMs <= nowMs) return { problem: 'that time is not in the future. To switch over now, leave out --at' };
  if (time.atMs > nowMs + limits.scheduleAhead.max * unitMs.days)
    return { problem: `expected a time within the next ${formatLimit(limits.scheduleAhead)}` };
  return { atMs: Math.ceil(time.atMs / unitMs.seconds) * unitMs.seconds, micros: 0 };
}

/** Returns the start of a period that lasts until now. */
export function parseSince(text: string, nowMs: number): ParsedTime {
  const time = parseTime(text, { nowMs, toward: 'past' });
  return 'atMs' in time && time.atMs > nowMs ? { problem: 'that time is in the future' } : time;
}
