import { afterAll, expect, it, jest } from '@jest/globals';
import { reportWhileRunning } from '../../../../bootstrap/apply/progress.ts';

jest.useFakeTimers();
afterAll(() => void jest.useRealTimers());

it.each([
  [4, []],
  [210, [5, 10, 20, 40, 80, 140, 200]],
])('work of %d s is reported at %j, and never after its end', async (seconds, expected) => {
  const reports: number[] = [];
  const work = new Promise((resolve) => setTimeout(() => resolve('result'), seconds * 1000));
  const result = reportWhileRunning(work, (elapsed) => reports.push(elapsed));
  await jest.advanceTimersByTimeAsync(1_000_000);
  expect([await result, reports]).toEqual(['result', expected]);
});

it('a failure ends the reports', async () => {
  await expect(reportWhileRunning(Promise.reject(new Error('lost')), () => undefined)).rejects.toThrow('lost');
  expect(jest.getTimerCount()).toBe(0);
});
