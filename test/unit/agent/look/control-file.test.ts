import { expect, it } from '@jest/globals';
import { calculateControlDataTimeoutMs } from '../../../../agent/look/control-file.ts';
import { monotonicMs } from '../../../../lib/host/clock.ts';

it('a control file that cannot be read leaves most of the time for the rest of the action', () => {
  expect(calculateControlDataTimeoutMs({ deadline: monotonicMs() + 60_000 })).toBe(5000);
  expect(calculateControlDataTimeoutMs({ deadline: monotonicMs() + 9000 })).toBeLessThanOrEqual(3000);
  expect(calculateControlDataTimeoutMs({ deadline: monotonicMs() - 1 })).toBe(0);
});
