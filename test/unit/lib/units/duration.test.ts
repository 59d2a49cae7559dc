import { expect, it } from '@jest/globals';
import * as fc from 'fast-check';
import { parseDuration, parseDurationIn } from '../../../../lib/units/duration.ts';

it.each(['90m', '90min', '90 Minutes', '1.5h', '1h30m', '1 hr 30 min', '5400s', '5400000ms', 'PT1H30M'])(
  '%j is 90 minutes',
  (text) => {
    expect(parseDuration(text)).toBe(5_400_000);
  },
);

it.each(['', '90', '-1h', '1h30', '1,5h', '1 month', '1constructor', 'P', 'P1DT', `${'9'.repeat(400)}s`])(
  '%j is no duration',
  (text) => {
    expect(parseDuration(text)).toBeUndefined();
  },
);

it('a plain number has the unit of its option', () => {
  expect(['3', '72h', '1w', '', '-1'].map((text) => parseDurationIn('days', text))).toEqual([
    3,
    3,
    7,
    undefined,
    undefined,
  ]);
  expect(parseDurationIn('seconds', '1.1h')).toBe(3960);
});

it('the parts of a duration add up, in each notation', async () => {
  const property = fc.property(fc.nat(999), fc.nat(999), fc.nat(999), (days, minutes, seconds) =>
    [
      `${days}d${minutes}m${seconds}s`,
      `${days} days ${minutes} min ${seconds} sec`,
      `P${days}DT${minutes}M${seconds}S`,
    ].every((text) => parseDuration(text) === ((days * 1440 + minutes) * 60 + seconds) * 1000),
  );
  await fc.assert(property, { seed: 1 });
});

it('no text gives NaN or a negative duration', async () => {
  const texts = fc.stringMatching(/^[\d.,+ PTmshde-]{0,6}$/);
  await fc.assert(
    fc.property(texts, (text) => (parseDurationIn('seconds', text) ?? 0) >= 0),
    { seed: 1, numRuns: 1000 },
  );
});
