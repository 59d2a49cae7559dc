import { expect, it } from '@jest/globals';
import { buildOpenGateInput } from '../../../../lib/host/network/nftables.ts';
import type { Exec } from '../../../../lib/host/processes/exec.ts';
import { pairSchema } from '../../../../sites/config/schema.ts';
import { openGate } from '../../../../sites/gate/gate.ts';
import { aGlobalFile } from '../pretend-sites.ts';

it('a gate counts as not opened, and is not closed either, if nft fails in time', async () => {
  const spec = pairSchema.parse(aGlobalFile);
  const inputs: unknown[] = [];
  const exec: Exec = ({ input }) => {
    inputs.push(input);
    return Promise.resolve({ code: 1, stdout: '', stderr: 'Error: Could not process rule: No buffer space available' });
  };
  expect(await openGate({ exec, spec }, { untilMs: 3000, now: () => 0 })).toBe(false);
  expect(inputs).toEqual([buildOpenGateInput(spec.postgres.port, 3000)]);
});
