// A cluster that was built by hand has the password of its fence device in the CIB.
import assert from 'node:assert/strict';
import { buildByHand, shell } from '../../../harness/migration/by-hand.ts';
import { install } from '../../../harness/migration/words.ts';
import { withRegionFile, type Stage } from '../../../harness/region/stage.ts';
import { survive } from '../../../harness/region/survived.ts';
import type { RegionCase } from '../../../harness/suite/on-testbed.ts';

/** Returns the path of the region file that `cfha init` writes, completed as an administrator would. */
async function describeCluster(stage: Stage): Promise<string> {
  const [first] = stage.nodes;
  await install(stage, first);
  const written = await shell(stage, first, 'cd /root; cfha init --from-cluster -o region.yaml >&2; cat region.yaml');
  const text = written
    .replace(/^# ssh:.*/m, `ssh: { identity: ${stage.testbed.layout.key} }`)
    .replace(/^# accept:.*/m, 'accept: [CLOCK_NOT_KEPT]');
  return withRegionFile(stage, 'adopted.yaml', text).region.path;
}

export const fencePasswordAdopted: RegionCase = {
  name: 'adopt moves the password of the fence device out of the CIB, and the device still fences',
  level: 'full',
  labels: ['security'],
  from: 'bare',
  ends: 'otherwise',
  play: async (stage) => {
    const [first] = stage.nodes;
    const { secret } = stage.region.passwords.vcenter;
    const isInCib = async (): Promise<boolean> => (await shell(stage, first, 'cibadmin --query')).includes(secret);
    await stage.testbed.up({ vmPrefix: 'dc1' });
    await buildByHand(stage);
    await stage.must(first, ['pcs', 'stonith', 'update', 'vcenter', `password=${secret}`, 'password_script=']);
    assert.ok(await isInCib());
    const { code, stdout, stderr } = await stage.on('admin', [stage.cfha, 'adopt', await describeCluster(stage)]);
    stage.say(stdout + stderr);
    assert.equal(code, 3, 'some settings wait for a restart');
    assert.ok(!(stdout + stderr).includes(secret), 'the output has the password');
    assert.ok(!(await isInCib()), 'the CIB has the password');
    const lost = await survive(stage, (primary) => stage.testbed.power('off', primary));
    assert.equal(lost.fenced.at(-1)?.vm, `dc1-${lost.before}-vm`);
  },
};
