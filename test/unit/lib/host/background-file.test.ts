import { expect, it } from '@jest/globals';
import { repeatIfDenied } from '../../../../lib/host/storage/background-file.ts';

it.each([
  ['EACCES', 2, true],
  ['EACCES', Infinity, false],
  ['ENOSPC', 1, false],
])('work that fails with %s %d times succeeds: %s', async (code, failures, succeeds) => {
  let calls = 0;
  const work = (): Promise<boolean> =>
    ++calls > failures ? Promise.resolve(true) : Promise.reject(Object.assign(new Error(code), { code }));
  expect(await repeatIfDenied(work).catch(() => false)).toBe(succeeds);
});
