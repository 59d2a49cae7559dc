import { afterEach, expect, it, jest } from '@jest/globals';
import { repeatIfBusy } from '../../../../status/collect/fair-limit.ts';

afterEach(() => void jest.restoreAllMocks());

it.each([
  ['timeout', 1400, 2],
  ['timeout', 100, 1],
  ['refused', 1400, 1],
])('after "%s" with %i of 1500 ms of own work, makes %i attempts', async (result, active, attempts) => {
  jest
    .spyOn(performance, 'eventLoopUtilization')
    .mockReturnValue({ active, idle: 1500 - active, utilization: active / 1500 });
  const attempt = jest.fn(() => Promise.resolve(result));
  await repeatIfBusy(attempt, (one) => one === 'timeout');
  expect(attempt).toHaveBeenCalledTimes(attempts);
});
