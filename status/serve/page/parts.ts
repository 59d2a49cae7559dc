// The parts that the sections of the page share. Pure.
import { unitMs } from '../../../lib/units/duration.ts';
import { formatLocalTime } from '../../judge/cluster/pause-text.ts';
import { element as e, type Content, type Html } from './html.ts';

/** How good a state is. Each tone has a colour and a sign, and the page says the same in words. */
export type Tone = 'good' | 'warning' | 'bad' | 'unknown';

const circle = 'M12 2a10 10 0 1 0 0 20a10 10 0 0 0 0-20';

const signs: Readonly<Record<Tone, string>> = {
  good: `${circle}M7.5 12.5l3 3l6-6.5`,
  warning: 'M12 3L2 21h20zM12 10v4.5M12 17.7v.1',
  bad: 'M8 2h8l6 6v8l-6 6H8l-6-6V8zM8.5 8.5l7 7m0-7l-7 7',
  unknown: `${circle}M9 9.5a3 3 0 1 1 4.5 2.6Q12 13 12 14M12 17.5v.1`,
};

export function drawSign(tone: Tone): Html {
  return e(
    'svg',
    { class: `sign ${tone}`, viewBox: '0 0 24 24', 'aria-hidden': 'true' },
    e('path', { d: signs[tone] }),
  );
}

export function drawSection(id: string, title: string, ...content: readonly Content[]): Html {
  return e('section', { id }, e('h2', {}, title), content);
}

export const drawNote = (...content: readonly Content[]): Html => e('p', { class: 'note' }, content);

export const drawTime = (atMs: number): Html =>
  e('time', { datetime: new Date(atMs).toISOString() }, formatLocalTime(atMs));

/** Returns a text such as `3 hours ago`. Both times come from the nodes' clocks. */
export function describeAge(atMs: number, nowMs: number): string {
  const ageMs = nowMs - atMs;
  if (ageMs < -unitMs.minutes) return 'in the future';
  const unit = (['days', 'hours', 'minutes'] as const).find((one) => ageMs >= 2 * unitMs[one]);
  return unit === undefined ? 'just now' : `${Math.floor(ageMs / unitMs[unit])} ${unit} ago`;
}
