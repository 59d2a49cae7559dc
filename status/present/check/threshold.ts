// Thresholds and performance data in the format of the Monitoring Plugins.
// https://www.monitoring-plugins.org/doc/guidelines.html
import { parseSize } from '../../../lib/units/size.ts';

/**
 * A range of a Nagios threshold. A value outside the range raises the alert. If `inside` is true, a value inside the
 * range raises it.
 */
export type Threshold = {
  readonly from: number;
  readonly to: number;
  readonly inside: boolean;
  /** The range as text without units, as it is printed in the performance data. */
  readonly text: string;
};

/**
 * Parses `10`, `10:`, `~:10`, `10:20` and `@10:20`. A number may have the unit of a size, or %. Returns undefined for
 * other text.
 */
export function parseThreshold(text: string): Threshold | undefined {
  const inside = text.startsWith('@');
  const range = text.slice(inside ? 1 : 0);
  const [first = '', second, ...more] = range.split(':');
  const [from, to] = second === undefined ? [0, parseNumber(first)] : [parseLowerBound(first), parseUpperBound(second)];
  const isRange = more.length === 0 && range !== ':' && from <= to; // false if a bound is NaN
  return isRange ? { from, to, inside, text: `${inside ? '@' : ''}${formatRange(from, to)}` } : undefined;
}

function parseLowerBound(text: string): number {
  return text === '~' ? -Infinity : parseNumber(text);
}

function parseUpperBound(text: string): number {
  return text === '' ? Infinity : parseNumber(text);
}

function parseNumber(text: string): number {
  return parseSize(text.replace(/(?<=\d)%$/, ''), 1) ?? NaN;
}

function formatRange(from: number, to: number): string {
  const end = to === Infinity ? '' : String(to);
  if (from === 0 && to !== Infinity) return end;
  return `${from === -Infinity ? '~' : String(from)}:${end}`;
}

/** Returns true if the threshold counts the value as bad; false without a threshold. */
export function isExceeded(threshold: Threshold | undefined, value: number): boolean {
  if (threshold === undefined) return false;
  const within = value >= threshold.from && value <= threshold.to;
  return within === threshold.inside;
}

/**
 * One value of the performance data, from which a monitoring system draws graphs. `unit`: bytes, seconds, percent or
 * none.
 */
export type Figure = { readonly name: string; readonly value: number; readonly unit: '' | 'B' | 's' | '%' };
/** The warning threshold and the critical threshold of one check. */
export type Limits = { readonly warning: Threshold | undefined; readonly critical: Threshold | undefined };

/** Returns `'name'=value[unit];warning;critical`. */
export function formatFigure({ name, value, unit }: Figure, { warning, critical }: Limits): string {
  const label = /^\w+$/.test(name) ? name : `'${name.replaceAll(/['=|]/g, '_')}'`;
  return `${label}=${Number(value.toFixed(3))}${unit};${warning?.text ?? ''};${critical?.text ?? ''}`;
}
