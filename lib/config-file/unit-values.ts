// Types of values in configuration files: durations and sizes.
import * as z from 'zod';
import { parseDurationIn, type DurationUnit } from '../units/duration.ts';
import { megabyte, parseSize } from '../units/size.ts';
import { readingRules, registerExpectedValue } from './values.ts';

type Range = readonly [min: number, max: number];

/**
 * Returns the Zod type of a whole number of `unit`, which may also be written as a duration, such as `2min` for 120
 * seconds.
 */
export function duration(unit: DurationUnit, range: Range): z.ZodType<number> {
  return quantity(unit, range, (text) => parseDurationIn(unit, text));
}

/**
 * Like `duration`, for a lag. Other tools measure a lag in bytes, so `16M` is refused instead of being read as minutes.
 */
export function lagSeconds(range: Range): z.ZodType<number> {
  return quantity('seconds', range, (text) => (/^[\d. ]+M$/.test(text) ? undefined : parseDurationIn('seconds', text)));
}

/** Returns the Zod type of a whole number of megabytes, which may also be written as a size, such as `1GB`. */
export function megabytes(range: Range): z.ZodType<number> {
  return quantity('megabytes', range, (text) => (parseSize(text, megabyte) ?? NaN) / megabyte);
}

function quantity(unit: string, [min, max]: Range, parse: (text: string) => number | undefined): z.ZodType<number> {
  const error = `a whole number of ${unit} from ${min} to ${max}`;
  const count = z.int({ error }).min(min, { error }).max(max, { error });
  const describeText = ({ input }: { input?: unknown }): string =>
    typeof input === 'string' && /^\d+$/.test(input) ? `${error}, without quotes` : error;
  const withUnit = z.string().regex(/\d\s*[A-Za-z]+$/, { error: describeText });
  readingRules.add(withUnit, { isNumberOrBoolean: () => true });
  return registerExpectedValue(z.union([count, withUnit.transform(parse).pipe(count)], { error: describeText }), error);
}
