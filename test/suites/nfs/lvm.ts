// `storage.lvm` on the filer's second disk. A container cannot create a logical volume, because its kernel has no
// device-mapper.
import { buildStorageMountedGoals } from '../../../bootstrap/storage/goals.ts';
import { expectReboot, waitForSuccess } from '../../harness/machines/waits.ts';
import type { Stage } from '../../harness/region/stage.ts';
import { shell } from '../../harness/region/words.ts';
import { expect } from '../../harness/waiting.ts';
import { aContext, aSpec } from '../../unit/bootstrap/pretend-hosts.ts';
import { reachGoals } from './goals.ts';
import { filer } from './machines.ts';

const [device, mount] = ['/dev/vdb', '/srv/data'];

function buildGoals(group: string) {
  const context = aContext(aSpec({ storage: { device, filesystem: 'xfs', mount, lvm: { group, volume: 'data' } } }));
  return { node: filer, context, goals: buildStorageMountedGoals(context) };
}

export async function createLogicalVolume(stage: Stage): Promise<void> {
  await reachGoals(stage, buildGoals('vg_data'));
  await shell(stage, filer, `echo written >${mount}/file`);
  const refusal = await reachGoals(stage, buildGoals('vg_other')).then(() => 'no refusal', String);
  expect(refusal.includes(`${device} is not blank`), refusal);
  await expectReboot(stage, filer, () => stage.on(filer, ['systemctl', 'reboot']));
  await waitForSuccess(stage, filer, `findmnt /dev/mapper/vg_data-data && grep -qx written ${mount}/file`);
}
