import { expect, test } from '@jest/globals';
import { pollUntilGood } from '../../../verify/drills/polling.ts';

/** Polls for 90 s. Each reading returns the second in which it began. */
function poll(readingSeconds: number, goodFromSecond: number): Promise<number> {
  let second = 0;
  const read = () => Promise.resolve((second += readingSeconds) - readingSeconds);
  const clock = { nowMs: () => second * 1000, pause: () => Promise.resolve(void (second += 1)) };
  return pollUntilGood({ read, isGood: (began) => began >= goodFromSecond, seconds: 90 }, clock);
}

test.each([
  ['ends with the first good reading', 1, 10, 10],
  ['ends with the first reading after the time limit', 1, Infinity, 92],
  ['repeats a reading that began in time, and lasted longer than the limit', 100, 15, 101],
  ['repeats such a reading only once', 100, Infinity, 101],
])('polling %s', async (_name, readingSeconds, goodFromSecond, lastBegan) => {
  expect(await poll(readingSeconds, goodFromSecond)).toBe(lastBegan);
});
