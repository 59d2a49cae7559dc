// A region file whose fence device would no longer work.
import assert from 'node:assert/strict';
import { expectNoChange } from '../../../harness/region/node-contents.ts';
import { expectBootstrap, withRegionFile } from '../../../harness/region/stage.ts';
import type { RegionCase } from '../../../harness/suite/on-testbed.ts';

const mistakes = [
  ['username: cfha', 'username: chfa', /FENCE_DEVICE_FAILED/],
  ['vcenter.password', 'replicator.password', /FENCE_DEVICE_FAILED/],
  ['db2-vm', 'db2-mv', /FENCING_MACHINE_WRONG/],
] as const;

export const changedDeviceRefused: RegionCase = {
  name: 'a running region keeps its fence device if a new option, password or machine name is wrong',
  from: 'bootstrapped',
  level: 'full',
  ends: 'as it began',
  play: (stage) =>
    expectNoChange(stage, 'bootstrapped', async () => {
      for (const [right, wrong, code] of mistakes) {
        const mistaken = withRegionFile(stage, 'mistaken.yaml', stage.region.text.replace(right, wrong));
        assert.match(await expectBootstrap(mistaken, 2), code);
      }
    }),
};
