import { expect, it } from '@jest/globals';
import { findUnguardedAddresses } from '../../../status/judge/nodes/address-protection.ts';
import { createProgramTest } from '../../../watcher/act/address/devices.ts';
import type { MeasureContext } from '../../../watcher/measurer.ts';
import { aRegion, aView } from '../operate/roles/pretend-view.ts';

it('tries ip each minute while that fails, and never after a success', async () => {
  let [nowMs, calls, code] = [0, 0, 203];
  const exec = () => Promise.resolve({ code, stdout: '', stderr: `try ${++calls}` });
  const { act } = createProgramTest(() => nowMs);
  const actAt = (ms: number) => ((nowMs = ms), act({ exec } as unknown as MeasureContext));
  await expect(actAt(0)).rejects.toThrow('try 1');
  await expect(actAt(59_000)).rejects.toThrow('try 1');
  code = 0;
  await actAt(60_000);
  await actAt(86_400_000);
  expect(calls).toBe(2);
});

it('warns only of the node on which that fails', () => {
  const measurements = { db1: { network_programs: {} }, db2: { network_programs: { failure: 'denied' } } };
  expect(findUnguardedAddresses(aRegion(aView(), { measurements }))).toMatchObject([
    { code: 'ADDRESS_UNGUARDED', node: 'db2', says: expect.stringContaining('denied') },
  ]);
});
