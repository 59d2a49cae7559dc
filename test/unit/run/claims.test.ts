import { randomUUID } from 'node:crypto';
import { expect, test } from '@jest/globals';
import { claimOneOf } from '../../harness/testbed/host/claims.ts';

test('a claim waits while all names are taken, and gets the first free one', async () => {
  const names = [randomUUID(), randomUUID()];
  const [first, second] = [await claimOneOf(names), await claimOneOf(names)];
  await expect(claimOneOf(names, AbortSignal.abort())).rejects.toThrow('aborted');
  const third = claimOneOf(names);
  second();
  (await third)();
  first();
});
