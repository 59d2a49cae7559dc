// Kinds of options that several commands have.
import { parseDurationIn, type DurationUnit } from '../../lib/units/duration.ts';

type DurationOption = Readonly<{ type: 'string'; requiresArg: true; coerce: (text: string) => number }>;

/** Declares an option without a value, which is off unless it is given. */
export const declareSwitch = (describe: string) => ({ type: 'boolean', default: false, describe }) as const;

/** Declares an option whose value is any text. */
export const declareText = (describe: string) => ({ type: 'string', requiresArg: true, describe }) as const;

/** Ends the `coerce` function of an option. yargs reports the message as an invalid call. */
export function refuseValue(option: string, text: string, problem: string): never {
  throw new Error(`--${option}: given "${text}"; ${problem}`);
}

/** Declares an option whose value is a number of `unit`, or any other duration. */
export function declareDuration(option: string, unit: DurationUnit): DurationOption {
  const expected = `expected a number of ${unit}, or a duration such as 90s, 2min or 7d`;
  return {
    type: 'string',
    requiresArg: true,
    coerce: (text) => parseDurationIn(unit, text) ?? refuseValue(option, text, expected),
  };
}

/** An option with a list that commas separate. The lists of a repeated option are joined. */
export const commaListOption = {
  type: 'string',
  array: true,
  requiresArg: true,
  nargs: 1,
  coerce: (lists: readonly string[]): string => lists.filter((list) => list !== '').join(','),
} as const;
