import { randomUUID } from 'node:crypto';
import { expect, test } from '@jest/globals';
import { claimTestbeds, listTestbeds } from '../../tools/run/claims.ts';
import { findPart } from '../../tools/run/command-line.ts';

test('suites claim a shared testbed once, and their own by their name', () => {
  const parts = ['unit', 'wal', 'region', 'endings', 'sync', 'three'].map(findPart);
  expect(listTestbeds(parts)).toEqual(['test', 'test-sync', 'three']);
});

test('a claimed testbed is refused, and another is not', async () => {
  const [taken, free] = [randomUUID(), randomUUID()];
  await claimTestbeds([taken]);
  await expect(claimTestbeds([free, taken])).rejects.toThrow(`another run uses the testbed ${taken};`);
});
