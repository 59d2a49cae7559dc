import { expect, it } from '@jest/globals';
import * as fc from 'fast-check';
import { parseTimeZone, utc } from '../../../../lib/units/time-zone.ts';
import { parseTime, type TimeContext } from '../../../../lib/units/time.ts';

const inBerlin: TimeContext = {
  nowMs: Date.parse('2026-12-19T00:30+01:00'),
  toward: 'past',
  zone: parseTimeZone('Europe/Berlin') ?? utc,
};

it.each([
  ['2026-07-01', '2026-07-01T00:00+02:00'],
  ['2026-07-01 24:00', '2026-07-02T00:00+02:00'],
  ['2026-07-01t9:05:01,5z', '2026-07-01T09:05:01.500Z'],
  ['2026-07-01 12:00 -0330', '2026-07-01T15:30Z'],
  ['2026-07-01\u00a012:00 Asia/Kolkata', '2026-07-01T06:30Z'],
  ['2026-10-25 02:30+01', '2026-10-25T01:30Z'],
  ['now', '2026-12-19T00:30+01:00'],
  ['Yesterday', '2026-12-18T00:00+01:00'],
  ['tomorrow 02:00', '2026-12-20T02:00+01:00'],
  ['00:15', '2026-12-19T00:15+01:00'],
  ['14:30', '2026-12-18T14:30+01:00'],
  ['10 minutes ago', '2026-12-19T00:20+01:00'],
  ['10m', '2026-12-19T00:20+01:00'],
  ['in 10m', '2026-12-19T00:40+01:00'],
])('%j is %s', (text, expected) => {
  expect(parseTime(text, inBerlin)).toEqual({ atMs: Date.parse(expected), micros: 0 });
});

it.each([
  ['2026-02-29', 'the date 2026-02-29 does not exist'],
  ['2026-13-01 10:00', 'the date 2026-13-01 does not exist'],
  ['2026-07-01 12:60', 'no day has the time 12:60'],
  ['2026-03-29 02:30', 'the clocks are set forward'],
  ['2026-10-25 02:30', 'Write +02:00 after the time for the first, or +01:00 for the second'],
  ...['CST', 'UTC+1', 'Europe/Atlantis'].map((zone) => [`12:00 ${zone}`, 'the time zone is unknown or ambiguous']),
  ...['', '7', '01/02/2026'].map((text) => [text, 'expected a time such as']),
  ['999999w', 'the year is outside'],
])('%j is refused', (text, cause) => {
  expect(parseTime(text, inBerlin)).toEqual({ problem: expect.stringContaining(cause) });
});

it.each([
  ['2026-03-29T00:30+01:00', 'does not exist'],
  ['2026-10-25T02:45+02:00', 'is ambiguous'],
])('at %s, the next 02:30 is not moved to another day', (now, cause) => {
  expect(parseTime('02:30', { ...inBerlin, nowMs: Date.parse(now), toward: 'future' })).toEqual({
    problem: expect.stringContaining(cause),
  });
});

it.each([
  ['Europe/Berlin', '2026-10-25T01:00Z'],
  ['America/Santiago', '2026-09-06T04:00Z'],
  ['Australia/Lord_Howe', '2026-04-04T15:00Z'],
])('while the clocks of %s change, their time is read back or called ambiguous', async (timeZone, change) => {
  const clock = new Intl.DateTimeFormat('sv', { timeZone, dateStyle: 'short', timeStyle: 'medium' });
  const property = fc.property(fc.integer({ min: -9000, max: 9000 }), (seconds) => {
    const atMs = Date.parse(change) + seconds * 1000;
    const shown = clock.format(atMs);
    const isRepeated = [-60, -30, 30, 60].some((minutes) => clock.format(atMs + minutes * 60_000) === shown);
    expect(parseTime(`${shown} ${timeZone}`, inBerlin)).toEqual(
      isRepeated ? { problem: expect.stringContaining('twice') } : { atMs, micros: 0 },
    );
  });
  await fc.assert(property, { seed: 1 });
});

it('any text gives a moment or a problem', async () => {
  const texts = fc.oneof(
    fc.string(),
    fc.stringMatching(/^(\d{4}-[01]\d-[0-3]\d ?)?([0-2]\d:[0-6]\d)?(Z|[+-]\d{1,4}|\d{1,15}w)?$/),
  );
  const property = fc.property(texts, (text) => {
    const time = parseTime(text, inBerlin);
    return 'problem' in time || Number.isSafeInteger(time.atMs);
  });
  await fc.assert(property, { seed: 1, numRuns: 1000 });
});
