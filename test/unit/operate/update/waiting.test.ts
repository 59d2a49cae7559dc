import { expect, it, jest } from '@jest/globals';
import { waitForState } from '../../../../operate/update/region.ts';

/** Waits for a probe whose answers are 400 s apart. */
async function waitFor(answers: (boolean | string)[]): Promise<string> {
  let nowMs = 0;
  const clock = jest.spyOn(process.hrtime, 'bigint').mockImplementation(() => BigInt(nowMs) * 1_000_000n);
  const probe = (): Promise<boolean | string> => {
    nowMs += 400_000;
    return Promise.resolve(answers.shift() ?? true);
  };
  return waitForState({ report: () => undefined }, 'db2 streams', probe)
    .then(() => 'reached', String)
    .finally(() => clock.mockRestore());
}

it('a wait lasts as long as the replay advances', async () => {
  expect(await waitFor(['segment 1', false, 'segment 2'])).toBe('reached');
});

it('a server that replays the same WAL again does not advance', async () => {
  expect(await waitFor(['segment 1', 'segment 2', 'segment 1', 'segment 2'])).toContain('not reached within 600 s');
});
