// Fence devices that answer, but would do harm.
import assert from 'node:assert/strict';
import { copyFileSync } from 'node:fs';
import { join } from 'node:path';
import { withRegionFile, type Stage } from '../../../harness/region/stage.ts';
import { shell } from '../../../harness/region/words.ts';
import { overhear } from '../../../harness/testbed/client/wire.ts';
import { nodeFiles } from '../../../harness/testbed/layout.ts';
import { untilFits } from '../../../harness/waiting.ts';
import { askAsOwner } from './clients.ts';
import { expectExit } from './commands.ts';

const edit = (stage: Stage, from: string | RegExp, to: string): Stage =>
  withRegionFile(stage, 'fencing.yaml', stage.region.text.replace(from, to));

const swapMachines = (stage: Stage): Stage => edit(stage, /db1: (\S+), db2: (\S+) \}/, 'db1: $2, db2: $1 }');

async function untilStatus(stage: Stage, code: number, text: RegExp): Promise<void> {
  const readStatus = () => stage.on('admin', [stage.cfha, 'status', stage.region.path]);
  await untilFits(`the status has ${text.source}`, readStatus, (one) => one.code === code && text.test(one.stdout));
}

const countPowerOrders = ({ testbed }: Stage): number =>
  testbed.fenceLog().filter(({ operation }) => /power/i.test(operation)).length;

async function refuseClearText(bare: Stage): Promise<void> {
  const plain = edit(bare, ', ssl_insecure: 1', '');
  const heard = await overhear(bare.testbed.layout, { request: 'HTTP/1.' }, async () => {
    assert.match(await expectExit(plain, 2, 'bootstrap', '--plan'), /FENCING_CLEAR_TEXT[^]*"ssl: 1"/);
  });
  assert.deepEqual(heard.found, []);
}

async function refuseTestOnNode(bare: Stage): Promise<void> {
  const home = join(nodeFiles(bare.testbed.layout, 'db1').root, 'root');
  const files = [bare.cfha, bare.testbed.layout.key, ...Object.values(bare.region.passwords).map(({ file }) => file)];
  for (const file of files) copyFileSync(file, join(home, file.split('/').at(-1) ?? ''));
  const text = bare.region.text.replace(/^verify:.*\n/m, '').replaceAll(/\/var\/lib\/cfha-testbed\/\S*\//g, '/root/');
  const script =
    'cat >/root/region.yaml; ssh-keyscan 10.77.0.11 10.77.0.12 >>/root/.ssh/known_hosts; /root/cfha bootstrap /root/region.yaml';
  const { code, stderr } = await bare.on('db1', ['sh', '-c', script], { input: text });
  assert(code === 2 && stderr.includes('FENCE_TEST_ON_NODE'), stderr);
}

export async function refuseWrongFencing(bare: Stage): Promise<void> {
  await refuseClearText(bare);
  await refuseTestOnNode(bare);
  assert.match(
    await expectExit(swapMachines(bare), 2, 'bootstrap'),
    /FENCING_MACHINE_WRONG: db1[^]*FENCING_MACHINE_WRONG: db2/,
  );

  await expectExit(bare, 0, 'bootstrap');
  await untilStatus(bare, 0, /Fencing: +machines compared/);
  assert.match(await expectExit(swapMachines(bare), 2, 'apply', '--yes'), /FENCING_MACHINE_WRONG/);

  // This agent tells no UUID.
  const untold = edit(bare, 'fence_vmware_soap', 'fence_vmware_rest');
  await shell(bare, 'db1', 'pcs stonith delete fencing');
  await expectExit(untold, 0, 'apply', '--yes');
  await untilStatus(untold, 3, /Failover works: +unsure: .*\[FENCING_UNPROVED\]/);

  await askAsOwner(untold, 'create table orders (n int)');
  await expectExit(edit(untold, /^verify:.*\n/m, ''), 0, 'bootstrap');
  assert.equal(countPowerOrders(bare), 0, 'a region in use was rebooted');
}
