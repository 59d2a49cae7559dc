import { expect, it } from '@jest/globals';
import { hasStopAdvanced } from '../../../../sites/site/server-stop.ts';

it('a stop advances while the checkpointer writes, and not by refused clients', () => {
  const before = new Map([[10, 8192]]).set(11, 50);
  expect(hasStopAdvanced(before, new Map([[10, 16_384]]))).toBe(true);
  expect(hasStopAdvanced(before, new Map([[10, 8192]]).set(12, 70))).toBe(false);
});
