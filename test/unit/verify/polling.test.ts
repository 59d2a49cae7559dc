import { expect, test } from '@jest/globals';
import { pollUntilGood } from '../../../verify/drills/polling.ts';

/** Polls for 90 s. Each reading returns the second in which it began. */
function poll(readingSeconds: number, goodFromSecond: number): Promise<number> {
  let second = 0;
  const read = () => Promise.resolve((second += readingSeconds) - readingSeconds);
  const clock = { nowMs: () => second * 1000, pause: () => Promise.resolve(void (second += 1)) };
  return pollUntilGood({ read, isGood: (began) => began >= goodFromSecond, seconds: 90 }, clock);
}

test('polling ends with the first good reading', async () => expect(await poll(1, 10)).toBe(10));

test('polling ends with the first reading after the time limit', async () => expect(await poll(1, Infinity)).toBe(92));

test('a reading that lasted longer than the limit is repeated once', async () => {
  expect([await poll(100, 15), await poll(100, Infinity)]).toEqual([101, 101]);
});
